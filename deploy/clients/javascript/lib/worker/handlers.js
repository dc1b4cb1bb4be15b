// Calls the application's handlers, and turns what they do into outcomes.
'use strict';

const { util } = require('#builtins');
const { Outcome, Retry, stackField } = require('../errors.js');
const { recordMoreFrames } = require('../frames.js');
const { DONE } = require('./claims.js');

/** @typedef {import('../../burrow.js').Handler} Handler */

// Calling a generator function runs none of its code, so the job would count as done.
const IS_GENERATOR = 'the handler must be a function, and not a generator';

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
async function runHandler(handler, { job, reports }, log) {
  recordMoreFrames();
  try {
    const result = await handler(job);
    if (util.types.isGeneratorObject(result)) throw new TypeError(IS_GENERATOR);
    return reports && result != null ? reports.done(result) : DONE;
  } catch (/** @type {any} */ error) {
    const causes = causesOf(error);
    const failures = causes.filter((cause) => !(cause instanceof Outcome));
    if (!failures.length) return /** @type {Outcome} */ (causes[0]).fields;
    if (!job.signal.aborted) {
      const traces = failures.map((failure) => describe(failure, failure?.stack));
      log(`attempt ${job.attempt} of ${JSON.stringify(job.id)} failed: ${traces.join('\n')}`);
    }
    const { fields } = new Retry(null, failures.map((failure) => describe(failure)).join('; '));
    return fields.error ? { ...fields, ...stackField(failures[0]) } : fields;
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
 * @param {string} [stack]
 */
function describe(error, stack) {
  const text = stack ?? (error instanceof Error || typeof error !== 'object' ? String(error) : util.inspect(error));
  return error?.cause instanceof Error ? `${text} (${error.cause})` : text;
}

module.exports = { checkHandler, runHandler };
