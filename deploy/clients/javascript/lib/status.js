// Looks up what has become of jobs.
'use strict';

const { BurrowError } = require('./errors.js');
const { MAX_BATCH_ENTRIES } = require('./values.js');

/** @typedef {(request: import('./connections.js').Request) => Promise<import('./connections.js').Response>} Send */

const MAX_QUERY_BYTES = 6000; // nodes and proxies allow 8 KiB for the whole URL
const JOB_NOT_FOUND = '/problems/job-not-found';

/**
 * @param {Record<string, any>} job
 * @returns {import('../burrow.js').JobStatus}
 */
function parseStatus(job) {
  return {
    id: job.id,
    state: job.state,
    attempts: job.attempts,
    created: new Date(job.created),
    ended: job.ended ? new Date(job.ended) : null,
    due: job.due ? new Date(job.due) : null,
    progress: job.progress,
    result: job.result ?? null,
    resultOmitted: job.result_omitted ?? null,
    lastError: job.last_error?.text ?? null,
    deadLetter: job.dead_letter ?? null,
    parts: job.parts ?? null,
  };
}

/**
 * @param {Send} send
 * @param {string} suffix
 */
function requestJobs(send, suffix) {
  return send({ method: 'GET', path: `/~jobs${suffix}` });
}

/**
 * @param {Send} send
 * @param {string} encodedId
 */
async function readStatus(send, encodedId) {
  try {
    return parseStatus((await requestJobs(send, `/${encodedId}`)).document);
  } catch (error) {
    if (error instanceof BurrowError && error.type === JOB_NOT_FOUND) return null;
    throw error;
  }
}

/**
 * @param {Send} send
 * @param {string[]} encodedIds
 */
async function* readStatuses(send, encodedIds) {
  for (const query of queries(encodedIds)) {
    const { document } = await requestJobs(send, `?${query}`);
    for (const job of document.jobs) yield job.state === 'unknown' ? null : parseStatus(job);
  }
}

/**
 * Yields a list for each request, so that its waiters continue together and can share their next sends. It has null
 * where only a lookup of that job has the result, or the reason why there will be none.
 * @param {Send} send
 * @param {string[]} encodedIds
 */
async function* readResults(send, encodedIds) {
  for (const query of queries(encodedIds)) {
    const { document } = await requestJobs(send, `?${query}&detail=full`);
    yield document.jobs.map((/** @type {Record<string, any>} */ job) => {
      const isKnown = job.state !== 'unknown' && document.keep_finished;
      return isKnown && (!job.ended || job.result_included) ? parseStatus(job) : null;
    });
  }
}

/** @param {string[]} encodedIds */
function* queries(encodedIds) {
  let parameters = [];
  let size = 0;
  for (const encodedId of encodedIds) {
    const parameter = `id=${encodedId}`;
    parameters.push(parameter);
    size += parameter.length + 1;
    if (parameters.length === MAX_BATCH_ENTRIES || size >= MAX_QUERY_BYTES) {
      yield parameters.join('&');
      parameters = [];
      size = 0;
    }
  }
  if (parameters.length) yield parameters.join('&');
}

module.exports = { JOB_NOT_FOUND, parseStatus, readResults, readStatus, readStatuses, requestJobs };
