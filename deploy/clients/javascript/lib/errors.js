// The errors that requests throw, and the outcomes that handlers throw.
'use strict';

const { Buffer } = require('#builtins');
const { MAX_HIDE, seconds } = require('./values.js');

/** @typedef {import('../burrow.js').OutcomeFields} OutcomeFields */

const MAX_ERROR_LENGTH = 1024;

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
    // The conversion replaces lone surrogates, which a node refuses.
    if (this.message) this.fields.error = Buffer.from(this.message.slice(0, MAX_ERROR_LENGTH)).toString();
  }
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
  constructor(after = 0) {
    super('release', after, '');
  }
}

module.exports = {
  BurrowError, DuplicateError, JobFailedError, Outcome, Reject, Release, ResultError, ResultOmittedError,
  ResultTimeoutError, Retry, UnknownJobError,
};
