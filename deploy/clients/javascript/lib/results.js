// Waits for the ends of jobs, with a limited number of connections that no other call needs.
//
// The first waiters get a long poll each. The others are parked: they share one lookup per hundred jobs every second,
// and continue when their job has ended or a poll is free.
'use strict';

const { ConnectionLimit } = require('./connection_limit.js');
const { Interrupter } = require('./connections.js');
const { BurrowError, JobFailedError, ResultOmittedError, ResultTimeoutError, UnknownJobError } = require('./errors.js');
const { JOB_NOT_FOUND, parseStatus, readStatuses, requestJobs } = require('./status.js');
const { backOff, monotonic, sleep, timerDelay } = require('./time.js');
const { MIN_ATTEMPT_TIME } = require('./transport.js');
const values = require('./values.js');

const MAX_POLLS = 64;
const MAX_LOOKUPS = 8; // beside the polls
const MAX_POLL_TIME = 10;
const RESPONSE_TIME = 5; // after which the next node is tried
const POLL_INTERVAL = 0.1; // at least, because a node that is shutting down ends its polls at once
const PARKED_INTERVAL = 1;

/** One call of result(). */
class Waiter {
  calledAt = monotonic();
  isFinished = false;
  /** @type {Interrupter | null} */
  interrupter = null;
  /** @type {import('../burrow.js').JobStatus | null} */
  status = null;
  /** @type {BurrowError | null} */
  lastFailure = null;
  #name;
  #timeout;
  /** @type {(error: unknown) => void} */
  #resolve = () => {};

  /**
   * @param {unknown} id
   * @param {number} timeout
   */
  constructor(id, timeout) {
    this.encodedId = values.pathSegment(id, 'id');
    this.#name = `job ${JSON.stringify(values.text(id, 'id'))}`;
    this.#timeout = Math.max(values.seconds(timeout, 'timeout'), 0);
    this.endsAt = this.calledAt + this.#timeout;
    /** @type {Promise<unknown>} With the error, if there is one. */
    this.finished = new Promise((resolve) => { this.#resolve = resolve; });
  }

  /** @param {unknown} [error] */
  finish(error) {
    this.isFinished = true;
    this.#resolve(error);
    // An overdue request has to time out, so that a silent node is left.
    if (monotonic() < this.endsAt - POLL_INTERVAL) this.interrupter?.interrupt();
  }

  result() {
    const { status } = this;
    if (!status?.ended) {
      const reason = this.lastFailure?.message ?? (status ? `it is ${status.state}` : 'no node has responded');
      throw new ResultTimeoutError(`${this.#name} has no result after ${this.#timeout} s: ${reason}`, status);
    }
    const { state, lastError, resultOmitted, deadLetter } = status;
    if (state !== 'done') {
      const rule = deadLetter ? ` (${deadLetter.reason})` : '';
      throw new JobFailedError(`${this.#name} is ${state}${rule}${lastError ? `: ${lastError}` : ''}`, status);
    }
    if (resultOmitted) {
      throw new ResultOmittedError(`${this.#name} is done, but its result was left out: ${resultOmitted}`, status);
    }
    return status.result;
  }
}

class Results {
  #transport;
  #connections = new ConnectionLimit(MAX_POLLS + MAX_LOOKUPS);
  #polls = 0;
  /** @type {Waiter[]} */
  #parked = [];
  #isWatching = false;
  #failingSince = Infinity; // the first failure after the last success

  /** @param {import('./transport.js').Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  /**
   * @param {unknown} id
   * @param {number} timeout
   * @param {AbortSignal} [signal]
   */
  async wait(id, timeout, signal) {
    signal?.throwIfAborted();
    const waiter = new Waiter(id, timeout);
    const giveUp = () => waiter.finish();
    const timer = setTimeout(giveUp, timerDelay(Math.max(timeout, MIN_ATTEMPT_TIME)));
    signal?.addEventListener('abort', giveUp);
    this.#serve(waiter);
    const error = await waiter.finished;
    clearTimeout(timer);
    signal?.removeEventListener('abort', giveUp);
    signal?.throwIfAborted();
    if (error) throw error;
    return waiter.result();
  }

  /** @param {Waiter} waiter */
  async #serve(waiter) {
    if (!await this.#connections.acquire(Infinity)) return;
    const mayPoll = this.#polls < MAX_POLLS;
    if (mayPoll) this.#polls++;
    await this.#follow(waiter, mayPoll).catch((error) => waiter.finish(error));
    if (mayPoll) this.#polls--;
    this.#connections.release();
    this.#park(waiter);
  }

  /**
   * Returns when the waiter has finished, or should be parked.
   * @param {Waiter} waiter
   * @param {boolean} mayPoll
   */
  async #follow(waiter, mayPoll) {
    let failures = 0;
    while (!waiter.isFinished) {
      const sentAt = monotonic();
      try {
        // A poll ends before the timeout, so that the error can tell the job's state.
        const wait = Math.floor(Math.min(Math.max(waiter.endsAt - sentAt, 0), MAX_POLL_TIME));
        await this.#lookUp(waiter, mayPoll ? wait : 0);
        if (!mayPoll || waiter.isFinished) return;
        failures = 0;
        await sleep(Math.max(sentAt + POLL_INTERVAL - monotonic(), 0));
      } catch (error) {
        if (!(error instanceof BurrowError)) throw error;
        if (waiter.isFinished || error.type === '/problems/too-many-waiters') return;
        this.#onFailure(waiter, error);
        if (!waiter.isFinished) await sleep(Math.max(Math.min(backOff(failures), PARKED_INTERVAL), error.retryAfter));
        failures++;
      }
    }
  }

  /**
   * @param {Waiter} waiter
   * @param {number} wait
   */
  async #lookUp(waiter, wait) {
    const interrupter = new Interrupter();
    waiter.interrupter = interrupter;
    const suffix = `/${waiter.encodedId}?wait=${wait}`;
    const { document, headers } = await requestJobs((request) => this.#send(request, wait, interrupter), suffix);
    const status = parseStatus(document);
    waiter.interrupter = null;
    waiter.status = status;
    waiter.lastFailure = null;
    if (!status.ended && !('burrow-keep-finished' in headers)) {
      throw new UnknownJobError(`${this.#transport.queueName} keeps no results; set its \`keep_finished\``, status);
    }
    if (status.ended || monotonic() >= waiter.endsAt) waiter.finish();
  }

  /**
   * @param {import('./connections.js').Request} request
   * @param {number} wait
   * @param {Interrupter} [interrupter]
   */
  async #send(request, wait, interrupter) {
    const response = await this.#transport.attempt(request, wait + RESPONSE_TIME, interrupter);
    this.#failingSince = Infinity;
    return response;
  }

  /**
   * @param {Waiter} waiter
   * @param {BurrowError} error
   */
  #onFailure(waiter, error) {
    if (!error.retryable) {
      waiter.finish(error.type === JOB_NOT_FOUND ? new UnknownJobError(error.detail) : error);
      return;
    }
    const now = monotonic();
    waiter.lastFailure = error;
    this.#failingSince = Math.min(this.#failingSince, now);
    if (now >= Math.max(this.#failingSince, waiter.calledAt) + this.#transport.deadline) waiter.finish(error);
  }

  /** @param {Waiter} waiter */
  #park(waiter) {
    if (waiter.isFinished) return;
    this.#parked.push(waiter);
    if (!this.#isWatching) this.#watchParked();
  }

  async #watchParked() {
    this.#isWatching = true;
    while (this.#parked.length) {
      await sleep(PARKED_INTERVAL);
      await this.#check(this.#parked.splice(0).filter((waiter) => !waiter.isFinished));
    }
    this.#isWatching = false;
  }

  /** @param {Waiter[]} waiters */
  async #check(waiters) {
    const freePolls = MAX_POLLS - this.#polls;
    const statuses = readStatuses((request) => this.#send(request, 0), waiters.map(({ encodedId }) => encodedId));
    let checked = 0;
    try {
      for await (const status of statuses) {
        const waiter = waiters[checked];
        if (status && !status.ended) {
          waiter.status = status;
          waiter.lastFailure = null;
        }
        if (!status || status.ended || checked < freePolls) this.#serve(waiter);
        else this.#park(waiter);
        checked++;
      }
    } catch (error) {
      for (const waiter of waiters.slice(checked)) {
        if (error instanceof BurrowError && error.retryable) {
          this.#onFailure(waiter, error);
          this.#park(waiter);
        } else {
          this.#serve(waiter); // its own lookup shows whether the error concerns it
        }
      }
    }
  }
}

module.exports = { Results };
