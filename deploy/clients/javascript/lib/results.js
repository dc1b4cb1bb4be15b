// Waits for the ends of jobs, with a limited number of connections that no other call needs.
//
// The first waiters get a long poll each. The others are parked, and checked in rounds with one request per hundred
// jobs. Rounds count towards the account's rate, so a waiter takes part in fewer of them as it gets older.
// A round that answers all of its new waiters has cost no more than their own lookups, so the next ones need not wait.
//
// In a crowd, every new waiter is parked: polls that end quickly would take the processor from the far cheaper rounds.
'use strict';

const { ConnectionLimit } = require('./connection_limit.js');
const { Interrupter } = require('./connections.js');
const { BurrowError, JobFailedError, ResultOmittedError, ResultTimeoutError, UnknownJobError } = require('./errors.js');
const { JOB_NOT_FOUND, parseStatus, readResults, requestJobs } = require('./status.js');
const { backOff, monotonic, realSleep, realTime, timerDelay } = require('./time.js');
const { MIN_ATTEMPT_TIME } = require('./transport.js');
const values = require('./values.js');

/** @typedef {import('../burrow.js').JobStatus} JobStatus */

const MAX_POLLS = 64;
const CROWD_SIZE = 2 * MAX_POLLS;
const MAX_LOOKUPS = 8; // beside the polls
const MAX_POLL_TIME = 10;
const RESPONSE_TIME = 5; // after which the next node is tried
const POLL_INTERVAL = 0.1; // at least, because a node that is shutting down ends its polls at once
const ROUND_INTERVAL = 0.05; // at least
const SLOW_INTERVAL = 1;
const WATCH_INTERVAL = 0.2; // between slow rounds, to notice a waiter that needs its first look
const MAX_THROTTLED_INTERVAL = 4;
const RESERVED_REQUESTS = 20; // of the account's allowance, which fast rounds would take from its producers
const INTERVALS_BY_AGE = [[0.5, ROUND_INTERVAL], [1, 0.1], [3, 0.25]];
const LAST_LOOK_TIME = 0.15; // before a timeout, in addition to the time from one round to the next

/**
 * The same for all waiters with this interval, so that they share a round.
 * @param {number} now
 * @param {number} interval
 */
function nextMultiple(now, interval) {
  return (Math.floor(now / interval) + 1) * interval;
}

/** One call of result(). */
class Waiter {
  calledAt = realTime();
  deadlineStart = monotonic(); // the same moment on the clock that a test can move
  checkAt = this.calledAt; // while it is parked
  pollAt = this.calledAt + SLOW_INTERVAL; // from then on, it can leave the rounds for a free poll
  wantsPoll = true;
  isFinished = false;
  /** @type {Interrupter | null} */
  interrupter = null;
  /** @type {JobStatus | null} */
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
    this.firstLookBy = this.calledAt + Math.max(this.#timeout, MIN_ATTEMPT_TIME) / 2; // however slow the rounds are
    /** @type {Promise<unknown>} With the error, if there is one. */
    this.finished = new Promise((resolve) => { this.#resolve = resolve; });
  }

  /** @param {JobStatus} status */
  onStatus(status) {
    const now = realTime();
    this.status = status;
    this.lastFailure = null;
    if (status.ended || now >= this.endsAt) {
      this.finish();
    } else {
      const interval = INTERVALS_BY_AGE.find(([age]) => now < this.calledAt + age)?.[1] ?? SLOW_INTERVAL;
      this.checkAt = nextMultiple(now, interval);
    }
  }

  /** @param {number} now */
  needsFirstLook(now) {
    return now >= this.firstLookBy && !this.status && !this.lastFailure;
  }

  /** @param {unknown} [error] */
  finish(error) {
    this.isFinished = true;
    this.#resolve(error);
    // An overdue request has to time out, so that a silent node is left.
    if (realTime() < this.endsAt - POLL_INTERVAL) this.interrupter?.interrupt();
  }

  /** @param {number} timeout */
  timeoutText(timeout) {
    const { status } = this;
    const reason = this.lastFailure?.message ?? (status ? `it is ${status.state}` : 'no node has responded');
    let text = `${this.#name} has no result after ${timeout} s: ${reason}`;
    if (status?.due) text += `; next attempt at ${status.due.toISOString().replace(/\.\d+/, '')}`;
    if (status?.lastError) text += `; last error: ${status.lastError}`;
    return text;
  }

  result() {
    const { status } = this;
    if (!status?.ended) throw new ResultTimeoutError(this.timeoutText(this.#timeout), status);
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

/** When the next round may start. It slows down near the account's rate limit, and for a while after a failure. */
class Pace {
  nextAt = -Infinity;
  admitsNew = false; // new waiters can have a round before `nextAt`
  period = ROUND_INTERVAL; // from the start of the last round to that of the next
  #interval = ROUND_INTERVAL;
  #isNearLimit = false;

  /** @param {import('./connections.js').Response} response */
  onResponse({ headers }) {
    const allowance = /^"requests";r=(\d+)/.exec(String(headers.ratelimit));
    this.#isNearLimit = allowance !== null && Number(allowance[1]) < RESERVED_REQUESTS;
  }

  /**
   * @param {number} startedAt
   * @param {Waiter[]} newWaiters
   */
  onSuccess(startedAt, newWaiters) {
    if (newWaiters.length) {
      const hasMissed = newWaiters.some(({ status, isFinished }) => status && !isFinished);
      this.admitsNew = !hasMissed && this.#interval === ROUND_INTERVAL;
    }
    if (this.admitsNew && startedAt < this.nextAt) return; // the older waiters keep their turn
    this.#interval = Math.max(this.#interval * 0.75, ROUND_INTERVAL);
    this.period = Math.max(this.#interval, realTime() - startedAt, this.#isNearLimit ? SLOW_INTERVAL : 0);
    this.nextAt = startedAt + this.period;
  }

  /** @param {BurrowError} error */
  onFailure({ status, retryAfter }) {
    this.admitsNew = false;
    if (status === 429) this.#interval = Math.min(Math.max(2 * this.#interval, SLOW_INTERVAL), MAX_THROTTLED_INTERVAL);
    else this.#interval = Math.min(2 * this.#interval, SLOW_INTERVAL);
    this.period = Math.max(this.#interval, retryAfter);
    this.nextAt = realTime() + this.period;
  }
}

class Results {
  #transport;
  #connections = new ConnectionLimit(MAX_POLLS + MAX_LOOKUPS);
  #calls = 0; // of wait(), without the watched jobs
  #crowdedUntil = -Infinity;
  #polls = 0;
  /** @type {Set<Waiter>} */
  #parked = new Set();
  #pace = new Pace();
  #isWatching = false;
  #wakeWatcher = () => {};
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
    this.#calls++;
    if (this.#calls > CROWD_SIZE) this.#crowdedUntil = waiter.calledAt + SLOW_INTERVAL;
    if (waiter.calledAt >= this.#crowdedUntil && this.#polls < MAX_POLLS) this.#serve(waiter, true);
    else this.#park(waiter);
    const error = await waiter.finished;
    this.#calls--;
    this.#parked.delete(waiter);
    clearTimeout(timer);
    signal?.removeEventListener('abort', giveUp);
    signal?.throwIfAborted();
    if (error) throw error;
    return waiter.result();
  }

  /**
   * Adds a waiter to the rounds, until it has finished.
   * @param {Waiter} waiter
   */
  join(waiter) {
    this.#park(waiter);
    waiter.finished.then(() => this.#parked.delete(waiter));
  }

  /**
   * Gives the waiter requests of its own.
   * @param {Waiter} waiter
   * @param {boolean} mayPoll
   */
  async #serve(waiter, mayPoll) {
    this.#parked.delete(waiter);
    if (mayPoll) this.#polls++;
    if (await this.#connections.acquire(Infinity)) {
      await this.#follow(waiter, mayPoll).catch((error) => waiter.finish(error));
      this.#connections.release();
    }
    // A poll or a list that was refused would be refused again.
    waiter.pollAt = realTime() + SLOW_INTERVAL;
    if (mayPoll) this.#polls--;
    else waiter.checkAt = waiter.pollAt;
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
      const sentAt = realTime();
      try {
        // A poll ends before the timeout, so that the error can tell the job's state.
        const wait = Math.floor(Math.min(Math.max(waiter.endsAt - sentAt, 0), MAX_POLL_TIME));
        await this.#lookUp(waiter, mayPoll ? wait : 0);
        if (!mayPoll || waiter.isFinished) return;
        failures = 0;
        await realSleep(sentAt + POLL_INTERVAL - realTime());
      } catch (error) {
        if (!(error instanceof BurrowError)) throw error;
        if (waiter.isFinished || error.type === '/problems/too-many-waiters') return;
        this.#onFailure(waiter, error);
        if (!waiter.isFinished) await realSleep(Math.max(Math.min(backOff(failures), SLOW_INTERVAL), error.retryAfter));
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
    if (!status.ended && !('burrow-keep-finished' in headers)) {
      throw new UnknownJobError(`${this.#transport.queueName} keeps no results; set its \`keep_finished\``, status);
    }
    waiter.onStatus(status);
  }

  /**
   * @param {import('./connections.js').Request} request
   * @param {number} wait
   * @param {Interrupter} [interrupter]
   */
  async #send(request, wait, interrupter) {
    const response = await this.#transport.attempt(request, wait + RESPONSE_TIME, interrupter);
    this.#pace.onResponse(response);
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
    if (now >= Math.max(this.#failingSince, waiter.deadlineStart) + this.#transport.deadline) waiter.finish(error);
  }

  /** @param {Waiter} waiter */
  #park(waiter) {
    if (waiter.isFinished) return;
    this.#parked.add(waiter);
    if (!this.#isWatching) this.#watchParked();
    else if (this.#pace.admitsNew) this.#wakeWatcher();
  }

  async #watchParked() {
    this.#isWatching = true;
    await Promise.resolve(); // the calls of one Promise.all() share the first round
    while (this.#parked.size) {
      const now = realTime();
      const due = this.#dueWaiters(now);
      if (due.length) {
        await this.#runRound(due);
      } else {
        const pause = now < this.#pace.nextAt ? Math.min(this.#pace.nextAt - now, WATCH_INTERVAL) : ROUND_INTERVAL;
        await realSleep(pause, (wake) => { this.#wakeWatcher = wake; });
      }
    }
    this.#isWatching = false;
  }

  /**
   * Those that a failed round has not reached come first.
   * @param {number} now
   */
  #dueWaiters(now) {
    const parked = [...this.#parked];
    if (now < this.#pace.nextAt && !parked.some((waiter) => waiter.needsFirstLook(now))) {
      return this.#pace.admitsNew ? parked.filter(({ status, checkAt }) => !status && checkAt <= now) : [];
    }
    const horizon = now + this.#pace.period + LAST_LOOK_TIME;
    const due = parked.filter(({ checkAt, endsAt }) => checkAt <= now || endsAt <= horizon);
    return due.sort((one, other) => one.checkAt - other.checkAt);
  }

  /** @param {Waiter[]} waiters */
  async #runRound(waiters) {
    const startedAt = realTime();
    const newWaiters = waiters.filter(({ status }) => !status);
    const lists = readResults((request) => this.#send(request, 0), waiters.map(({ encodedId }) => encodedId));
    let checked = 0;
    try {
      for await (const statuses of lists) {
        for (const status of statuses) this.#onChecked(waiters[checked++], status);
      }
    } catch (error) {
      if (error instanceof BurrowError && error.retryable) {
        this.#pace.onFailure(error);
        for (const waiter of waiters.slice(checked)) this.#onFailure(waiter, error);
        return;
      }
      for (const waiter of waiters.slice(checked)) this.#serve(waiter, false); // shows whether the error concerns it
    }
    this.#pace.onSuccess(startedAt, newWaiters);
  }

  /**
   * @param {Waiter} waiter
   * @param {JobStatus | null} status
   */
  #onChecked(waiter, status) {
    if (!status) {
      this.#serve(waiter, false);
      return;
    }
    waiter.onStatus(status);
    const now = realTime();
    const isPollDue = now >= waiter.pollAt && now < waiter.endsAt - SLOW_INTERVAL;
    if (waiter.wantsPoll && isPollDue && !waiter.isFinished && this.#polls < MAX_POLLS) this.#serve(waiter, true);
  }
}

module.exports = { Results, SLOW_INTERVAL, Waiter, nextMultiple };
