// The errors that requests throw, and the outcomes that handlers throw.
'use strict';

const { stackText } = require('./frames.js');
const { MAX_HIDE, seconds } = require('./values.js');

/** @typedef {import('../burrow.js').OutcomeFields} OutcomeFields */

const MAX_ERROR_LENGTH = 1024;
const MAX_REASON_LENGTH = 256;

class BurrowError extends Error {
  /**
   * @param {number} status
   * @param {Record<string, any>} problem
   */
  constructor(status, problem, retryAfter = 0) {
    const detail = String(problem.detail ?? problem.title ?? 'unexpected response');
    let message = detail;
    for (const field of problem.errors ?? []) message += `; ${field.pointer}: ${field.detail}`;
    if (status) message += ` (${status} ${problem.type ?? 'from a proxy'})`;
    super(message);
    this.name = 'BurrowError';
    this.status = status;
    this.detail = detail;
    this.retryAfter = retryAfter;
    /** @type {string | null} */
    this.type = problem.type ?? null;
    /** @type {string | null} */
    this.request_id = problem.request_id ?? null;
    /** @type {boolean} */
    this.retryable = problem.retryable ?? ([0, 408, 429].includes(status) || status >= 500);
    /** @type {(string | null)[]} */
    this.sent = [];
  }
}

class DuplicateError extends BurrowError {
  name = 'DuplicateError';
}

class ResultError extends Error {
  name = 'ResultError';

  /**
   * @param {string} message
   * @param {import('../burrow.js').JobStatus | null} job
   */
  constructor(message, job = null) {
    super(message);
    this.job = job;
  }
}

class ResultTimeoutError extends ResultError {
  name = 'ResultTimeoutError';
}

class UnknownJobError extends ResultError {
  name = 'UnknownJobError';
}

class JobFailedError extends ResultError {
  name = 'JobFailedError';
}

class ResultOmittedError extends ResultError {
  name = 'ResultOmittedError';
}

/** How a job ended. `fields` go into its entry of a `~settle` request. */
class Outcome extends Error {
  /**
   * @param {OutcomeFields['outcome']} outcome
   * @param {number | null | undefined} after
   * @param {unknown} error
   */
  constructor(outcome, after, error) {
    super(String(error));
    /** @type {OutcomeFields} */
    this.fields = { outcome };
    if (after != null) this.fields.after = Math.ceil(Math.min(Math.max(seconds(after, 'after'), 0), MAX_HIDE));
    if (this.message) Object.assign(this.fields, { error: cutText(this.message, MAX_ERROR_LENGTH) }, stackField(error));
  }
}

/**
 * The conversion replaces lone surrogates, which a node refuses.
 * @param {string} text
 * @param {number} length
 */
function cutText(text, length) {
  return text.slice(0, length).toWellFormed();
}

/**
 * The frames of an error, as a field of its outcome.
 * @param {unknown} error
 * @returns {{stack?: string}}
 */
function stackField(error) {
  if (!(error instanceof Error) || typeof error.stack !== 'string') return {};
  const stack = stackText(error.stack, MAX_ERROR_LENGTH);
  return stack ? { stack: cutText(stack, MAX_ERROR_LENGTH) } : {};
}

class Retry extends Outcome {
  /**
   * @param {number | null} [after]
   * @param {unknown} [error]
   */
  constructor(after, error = '') {
    if (after != null && typeof after !== 'number') {
      const example = typeof after === 'string' ? JSON.stringify(after) : 'error';
      throw new TypeError(`the first argument of Retry is the delay in seconds; write new Retry(null, ${example})`);
    }
    super('retry', after, error);
  }
}

class Reject extends Outcome {
  /** @param {unknown} [error] */
  constructor(error = '') {
    super('reject', null, error);
  }
}

class Release extends Outcome {
  /** @param {unknown} [reason] */
  constructor(after = 0, reason = '') {
    super('release', after, '');
    if (reason !== null && String(reason)) this.fields.reason = cutText(String(reason), MAX_REASON_LENGTH);
  }
}

module.exports = {
  BurrowError, DuplicateError, JobFailedError, Outcome, Reject, Release, ResultError, ResultOmittedError,
  ResultTimeoutError, Retry, UnknownJobError, stackField,
};
