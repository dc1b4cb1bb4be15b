// Calls the application's handlers, and turns what they do into outcomes.
'use strict';

const { util } = require('#builtins');
const { Outcome, Retry, stackField } = require('../errors.js');
const { recordMoreFrames } = require('../frames.js');
const { DONE } = require('./claims.js');

/** @typedef {import('../../burrow.js').Handler} Handler */

// Calling a generator function runs none of its code, so the job would count as done.
const IS_GENERATOR = 'the handler must be a function, and not a generator';
const HAS_NO_MESSAGE = 'the handler threw an object without a message';
const HAS_NO_TEXT = 'the handler threw a value that cannot become text';

/** @param {Handler} handler */
function checkHandler(handler) {
  if (typeof handler !== 'function' || util.types.isGeneratorFunction(handler)) throw new TypeError(IS_GENERATOR);
  return handler;
}

/**
 * @param {Handler} handler
 * @param {import('./claims.js').Claim} claim
 * @param {import('../../burrow.js').Log} log
 */
async function runHandler(handler, { job, reports, split }, log) {
  recordMoreFrames();
  try {
    const result = await handler(job);
    if (split.hasBegun) return await split.outcome();
    if (util.types.isGeneratorObject(result)) throw new TypeError(IS_GENERATOR);
    return reports && result != null ? reports.done(result) : DONE;
  } catch (/** @type {any} */ error) {
    const { fields, trace } = examine(error);
    if (trace !== undefined && !job.signal.aborted) {
      log(`attempt ${job.attempt} of ${JSON.stringify(job.id)} failed: ${trace}`);
    }
    return fields;
  } finally {
    split.isClosed = true;
  }
}

/**
 * The outcome for a thrown value, and the text for the log if it is a failure.
 * @param {unknown} error
 * @returns {{fields: import('./claims.js').Outcome, trace?: string}}
 */
function examine(error) {
  try {
    const causes = causesOf(error);
    const failures = causes.filter((cause) => !(cause instanceof Outcome));
    if (!failures.length) return { fields: causes[0].fields };
    const { fields } = new Retry(null, failures.map((failure) => describe(failure)).join('; '));
    return {
      fields: fields.error ? { ...fields, ...stackField(failures[0]) } : fields,
      trace: failures.map((failure) => describe(failure, failure?.stack)).join('\n'),
    };
  } catch { // getters, proxies and toString() can throw anything
    return { fields: new Retry(null, HAS_NO_TEXT).fields, trace: HAS_NO_TEXT };
  }
}

/**
 * The errors in an AggregateError, such as that of Promise.any(), or else the error itself.
 * @param {unknown} error
 * @returns {any[]}
 */
function causesOf(error) {
  return error instanceof AggregateError && error.errors.length ? error.errors.flatMap(causesOf) : [error];
}

/**
 * @param {any} error
 * @param {unknown} [stack]
 */
function describe(error, stack) {
  const text = typeof stack === 'string' ? stack : messageOf(error);
  return error?.cause instanceof Error ? `${text} (${error.cause})` : text;
}

/**
 * The other properties of an object can hold secrets, such as the headers of a request.
 * @param {any} error
 */
function messageOf(error) {
  if (error instanceof Error || Object(error) !== error) return String(error);
  if (typeof error.message !== 'string') return HAS_NO_MESSAGE;
  return typeof error.name === 'string' ? `${error.name}: ${error.message}` : error.message;
}

module.exports = { checkHandler, runHandler };
