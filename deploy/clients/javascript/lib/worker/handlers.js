// Calls the application's handlers, and turns what they do into outcomes.
'use strict';

const { util } = require('burrow-queue/builtins');
const { Outcome, Retry } = require('../errors.js');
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
 * @param {import('../../burrow.js').Job} job
 * @param {import('../../burrow.js').Log} log
 */
async function runHandler(handler, job, log) {
  try {
    if (util.types.isGeneratorObject(await handler(job))) throw new TypeError(IS_GENERATOR);
    return DONE;
  } catch (/** @type {any} */ error) {
    if (error instanceof Outcome) return error.fields;
    const text = error instanceof Error || typeof error !== 'object' ? String(error) : util.inspect(error);
    const cause = error?.cause instanceof Error ? ` (${error.cause})` : '';
    if (!job.signal.aborted) {
      log(`attempt ${job.attempt} of ${JSON.stringify(job.id)} failed: ${error?.stack ?? text}${cause}`);
    }
    return new Retry(null, text + cause).fields;
  }
}

module.exports = { checkHandler, runHandler };
