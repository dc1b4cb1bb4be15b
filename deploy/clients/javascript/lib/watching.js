// Shows viewers how their jobs change.
//
// All viewers of one id share one waiter, which joins the rounds of results.js once a second. That takes one request
// per hundred jobs, however many viewers they have and however often they report. Long polls would save nothing: a job
// can report progress every second, and each report would end a poll and cost a request of its own.
//
// Nothing is queued for a viewer. It reads the waiter's latest status when it is ready, so a slow one skips values.
'use strict';

const { ResultTimeoutError } = require('./errors.js');
const { SLOW_INTERVAL, Waiter, nextMultiple } = require('./results.js');
const { realTime, timerDelay } = require('./time.js');
const { MIN_ATTEMPT_TIME } = require('./transport.js');
const values = require('./values.js');

/** @typedef {import('../burrow.js').JobStatus} JobStatus */

const FIRST_LOOK_INTERVAL = 0.125; // the new jobs of this time share a request

class WatchedJob extends Waiter {
  wantsPoll = false;
  version = ''; // differs whenever the status does
  /** @type {unknown} */
  error = null;
  /** @type {Set<Viewer>} */
  viewers = new Set();

  /** @param {string} id */
  constructor(id) {
    super(id, Infinity);
    this.checkAt = nextMultiple(this.calledAt, FIRST_LOOK_INTERVAL);
    this.finished.then((error) => {
      this.error = error;
      this.#wakeViewers();
    });
  }

  /** @param {JobStatus} status */
  onStatus(status) {
    super.onStatus(status);
    this.checkAt = nextMultiple(realTime(), SLOW_INTERVAL);
    const version = JSON.stringify(status);
    if (version === this.version) return;
    this.version = version;
    this.#wakeViewers();
  }

  #wakeViewers() {
    for (const viewer of this.viewers) viewer.wake();
  }
}

/** One call of watch(). */
class Viewer {
  hasSeenEnding = false;
  wake = () => {};
  #calledAt = realTime();
  #seenVersion = '';
  #timeout;

  /**
   * @param {unknown} id
   * @param {number} timeout
   * @param {AbortSignal} [signal]
   */
  constructor(id, timeout, signal) {
    values.pathSegment(id, 'id'); // so that the call fails, and not the first iteration
    this.id = values.text(id, 'id');
    this.#timeout = Math.max(values.seconds(timeout, 'timeout'), 0);
    this.signal = signal;
  }

  /**
   * Returns a copy, which the application may change. Throws the error that ends the watch.
   * @param {WatchedJob} job
   * @returns {JobStatus | null}
   */
  takeChange(job) {
    this.signal?.throwIfAborted();
    if (job.error) throw job.error;
    const { status, version } = job;
    const isOverdue = this.#patience() <= 0;
    if (status && version !== this.#seenVersion && (status.ended || !this.#seenVersion || !isOverdue)) {
      this.#seenVersion = version;
      this.hasSeenEnding = status.ended !== null;
      return structuredClone(status);
    }
    if (isOverdue) throw new ResultTimeoutError(job.timeoutText(this.#timeout), status);
    return null;
  }

  /** Returns when there may be something to take. */
  async sleep() {
    const woken = new Promise((resolve) => { this.wake = () => resolve(null); });
    const timer = setTimeout(this.wake, timerDelay(this.#patience()));
    await woken;
    clearTimeout(timer);
  }

  /** How much longer it waits. However short the timeout, the first lookup gets its time. */
  #patience() {
    const least = this.#seenVersion ? 0 : FIRST_LOOK_INTERVAL + MIN_ATTEMPT_TIME;
    return this.#calledAt + Math.max(this.#timeout, least) - realTime();
  }
}

class Watches {
  #results;
  /** @type {Map<string, WatchedJob>} */
  #jobs = new Map();

  /** @param {import('./results.js').Results} results */
  constructor(results) {
    this.#results = results;
  }

  /**
   * @param {Viewer} viewer
   * @returns {AsyncGenerator<JobStatus, void, undefined>}
   */
  async* follow(viewer) {
    const job = this.#jobWith(viewer.id);
    const onAbort = () => {
      this.#leave(viewer, job); // now, because the application may never ask for the next value
      viewer.wake();
    };
    job.viewers.add(viewer);
    viewer.signal?.addEventListener('abort', onAbort);
    try {
      while (!viewer.hasSeenEnding) {
        const status = viewer.takeChange(job);
        if (status) yield status;
        else await viewer.sleep();
      }
    } finally {
      viewer.signal?.removeEventListener('abort', onAbort);
      this.#leave(viewer, job);
    }
  }

  /**
   * @param {Viewer} viewer
   * @param {WatchedJob} job
   */
  #leave(viewer, job) {
    job.viewers.delete(viewer);
    if (job.viewers.size) return;
    job.finish();
    if (this.#jobs.get(viewer.id) === job) this.#jobs.delete(viewer.id);
  }

  /** @param {string} id */
  #jobWith(id) {
    const known = this.#jobs.get(id);
    if (known && !known.isFinished) return known; // otherwise the id may have been sent again
    const job = new WatchedJob(id);
    this.#jobs.set(id, job);
    this.#results.join(job);
    return job;
  }
}

module.exports = { Viewer, Watches };
