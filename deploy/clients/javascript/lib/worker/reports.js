// Checks a job's result or progress before it joins a request, which it must not be able to break.
'use strict';

const { Buffer } = require('#builtins');
const { toJson } = require('../values.js');

const MAX_RESULT_BYTES = 65536;
const MAX_PROGRESS_BYTES = 1024;
const MAX_LEVELS = 24;

/** What one attempt reports. */
class Reports {
  /** @type {unknown} Until a node has confirmed it. */
  progress;
  #name;
  #log;
  #hasWarned = false;

  /**
   * @param {string} id
   * @param {import('../../burrow.js').Log} log
   */
  constructor(id, log) {
    this.#name = JSON.stringify(id);
    this.#log = log;
  }

  /** @param {unknown} value */
  setProgress(value) {
    if (value == null) return;
    const { copy, reason, text } = snapshot(value, MAX_PROGRESS_BYTES);
    if (!reason) {
      this.progress = copy;
    } else if (!this.#hasWarned) {
      this.#hasWarned = true;
      this.#log(`the progress of ${this.#name} is ignored, because ${text}`);
    }
  }

  /**
   * @param {unknown} result
   * @returns {import('./claims.js').Outcome}
   */
  done(result) {
    const { copy, reason, text } = snapshot(result, MAX_RESULT_BYTES);
    if (!reason) return { outcome: 'done', result: copy };
    this.#log(`${this.#name} is done, but its result is left out, because ${text}`);
    return { outcome: 'done', result_omitted: reason };
  }
}

/**
 * Returns a copy that the application cannot change any more, or else the reason and its explanation.
 * @param {unknown} value
 * @param {number} maxBytes
 * @returns {{copy?: unknown, reason?: 'too_large' | 'invalid', text?: string}}
 */
function snapshot(value, maxBytes) {
  let json;
  try {
    json = toJson(value);
  } catch (/** @type {any} */ error) {
    return { reason: 'invalid', text: `it is not JSON: ${error?.message}` };
  }
  if (json === undefined) return { reason: 'invalid', text: 'it is not JSON' };
  const size = Buffer.byteLength(json);
  if (size > maxBytes) return { reason: 'too_large', text: `it has ${size} bytes, and the limit is ${maxBytes}` };
  const copy = JSON.parse(json);
  return isDeeper(copy, MAX_LEVELS) ? { reason: 'invalid', text: `it has more than ${MAX_LEVELS} levels` } : { copy };
}

/**
 * @param {unknown} value
 * @param {number} levels
 * @returns {boolean}
 */
function isDeeper(value, levels) {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((member) => isDeeper(member, levels - 1));
}

module.exports = { Reports };
