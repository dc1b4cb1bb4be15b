// The jobs that a worker holds in one queue. This module sends no request and reads no clock.
'use strict';

const { Buffer } = require('#builtins');
const { Job } = require('../messages.js');
const { Split } = require('../split.js');
const { MAX_BATCH_ENTRIES } = require('../values.js');

/** @typedef {import('../../burrow.js').OutcomeFields} OutcomeFields */
/**
 * @typedef {Omit<OutcomeFields, 'outcome'> & {outcome: OutcomeFields['outcome'] | 'wait', parts?: string,
 *   result?: unknown, result_omitted?: string}} Outcome
 */

const CANCEL_TIME = 3; // for a cancelled handler to return
const REPORT_RETRY_TIME = 0.25;
const REJECT_RETRY_TIME = 3600;
const PROGRESS_INTERVAL = 1;
const MAX_SILENCE = 30; // between the extensions of a named claim, which show that its worker is alive
const MAX_RESULTS_BYTES = 256 * 1024; // in one request, which must stay below the 1 MiB that proxies allow

/** @type {Outcome} */
const DONE = { outcome: 'done' };
/** @type {Outcome} */
const RELEASE = { outcome: 'release' };

/** A job waits, runs and gets an outcome. The claim ends when a node confirms that outcome, or when it is lost. */
class Claim {
  /** @type {Outcome | null} */
  outcome = null;
  /** @type {Outcome | null} Replaces the handler's result once the job is cancelled. */
  forcedOutcome = null;
  /** @type {'new' | 'accepted' | 'declined'} */
  admission = 'new';
  startedAt = Infinity;
  ranFor = 0; // once its handler has returned
  timesOutAt = Infinity;
  givesUpSlotAt = Infinity; // once its job is deleted
  isRefusedToLinger = false;
  reportAt = 0;
  endsBatch = false; // its outcome was in a request that was too large
  #controller = new AbortController();

  /**
   * @param {Record<string, any>} message
   * @param {{queue: string, isFifo: boolean, isNamed: boolean, maxClaims: number, sentAt: number,
   *   receivedAt: number}} delivery
   * @param {import('./reports.js').Reports | null} reports Null unless the queue keeps them.
   */
  constructor(message, { queue, isFifo, isNamed, maxClaims, sentAt, receivedAt }, reports) {
    this.isNamed = isNamed; // a node keeps `running_ms` only with the worker's name
    this.reports = reports;
    this.split = new Split(message.receipt);
    this.job = new Job(message, this.#controller.signal, maxClaims, queue, reports && ((value) => {
      if (!this.outcome) reports.setProgress(value);
    }), this.split);
    this.entry = { id: this.job.id, receipt: message.receipt };
    this.fifoGroup = isFifo ? this.job.group : null;
    this.confirmedAt = sentAt; // of the last request that claimed or extended it
    this.receivedAt = receivedAt;
    this.isLast = this.job.isLastAttempt && this.job.attempt > 1; // nothing can protect a job's only attempt
    // One lost worker is usually a crash of its machine, so it counts only on the last attempt.
    this.isSuspect = message.expired_claims >= (this.isLast ? 1 : 2);
    this.hasLostWorker = message.expired_claims > 0;
    this.expiredClaims = message.expired_claims ?? 0;
  }

  /** @param {Outcome} outcome */
  cancel(outcome) {
    this.forcedOutcome ??= outcome;
    this.#controller.abort();
  }

  /** What a node should still receive, or undefined. */
  get progress() {
    return this.reports && this.outcome?.outcome !== 'done' ? this.reports.progress : undefined;
  }

  /** @param {number} now */
  extensionEntry(now) {
    const isRunning = this.isNamed && this.startedAt !== Infinity && !this.outcome;
    const elapsed = isRunning ? milliseconds(now - this.startedAt) : undefined;
    return { ...this.entry, progress: this.progress, running_ms: elapsed };
  }

  outcomeEntry() {
    const isTimed = this.isNamed && this.reports && this.outcome?.outcome === 'done';
    const { id, receipt } = this.entry;
    return { id, receipt, running_ms: isTimed ? milliseconds(this.ranFor) : undefined, ...this.outcome };
  }

  toString() {
    return JSON.stringify(this.job.id);
  }
}

class Claims {
  /** @type {Set<Claim>} In the order of delivery. */
  held = new Set();
  /** @type {Set<Claim>} Until the handler returns or is abandoned, even if the claim is lost. */
  running = new Set();
  /** @type {Set<Claim>} Deleted jobs, whose handlers run without a slot. */
  lingering = new Set();
  #options;

  /** @param {import('./options.js').Options} options */
  constructor(options) {
    this.#options = options;
  }

  unfinished() {
    return [...this.held].filter((claim) => !claim.outcome);
  }

  slotsNeeded() {
    return new Set([...this.running, ...this.unfinished()]).size;
  }

  /**
   * A job waits for earlier ones with its id or fifo group, and for an extension if its claim is old.
   * @param {number} now
   */
  startable(now) {
    const lost = [...this.running].filter((claim) => !this.held.has(claim));
    const ids = new Set();
    const groups = new Set();
    const startable = [];
    for (const claim of [...lost, ...this.held]) {
      const isNext = !ids.has(claim.job.id) && !groups.has(claim.fifoGroup);
      const isWaiting = !claim.outcome && !this.running.has(claim);
      if (isNext && isWaiting && now < claim.confirmedAt + this.#options.hide * 2 / 3) startable.push(claim);
      ids.add(claim.job.id);
      if (claim.fifoGroup) groups.add(claim.fifoGroup);
    }
    return startable;
  }

  /**
   * An outcome waits for the job's last progress, which the next attempt may need.
   * @param {number} now
   */
  reportable(now) {
    const claims = [];
    let size = 0;
    for (const claim of this.held) {
      if (!claim.outcome || now < claim.reportAt) continue;
      if (claim.progress !== undefined && now < claim.confirmedAt + this.#options.hide) continue;
      claims.push(claim);
      if (claim.outcome.result !== undefined) size += Buffer.byteLength(JSON.stringify(claim.outcome));
      if (claim.endsBatch || claims.length === MAX_BATCH_ENTRIES || size >= MAX_RESULTS_BYTES) break;
    }
    return claims;
  }

  /**
   * Splits a request that was too large, or omits the result of its only job. Returns whether it had results.
   * @param {Claim[]} claims
   */
  shrinkReport(claims) {
    const affected = claims.filter((claim) => claim.outcome?.result !== undefined);
    if (affected.length && claims.length > 1) {
      for (const claim of claims) claim.endsBatch = true;
      return true;
    }
    for (const claim of affected) {
      this.#options.log(`the result of ${claim} is left out, because its request was refused as too large`);
      claim.outcome = { ...DONE, result_omitted: 'too_large' };
    }
    return affected.length > 0;
  }

  /**
   * All are extended when one is due. So are finished jobs, whose outcomes may take long to be confirmed.
   * @param {number} now
   */
  extendable(now) {
    const held = [...this.held];
    const isDue = held.some(({ confirmedAt, isNamed, outcome, progress }) => {
      const hasNews = progress !== undefined && (outcome || now >= confirmedAt + PROGRESS_INTERVAL);
      return hasNews || (isNamed && now >= confirmedAt + MAX_SILENCE) || now >= confirmedAt + this.#options.hide / 3;
    });
    if (!isDue) return [];
    return held.sort((one, other) => one.confirmedAt - other.confirmedAt).slice(0, MAX_BATCH_ENTRIES);
  }

  /**
   * @param {Claim} claim
   * @param {number} now
   */
  start(claim, now) {
    this.running.add(claim);
    claim.startedAt = now;
    claim.timesOutAt = now + this.#options.jobTimeout;
  }

  /**
   * @param {Claim} claim
   * @param {Outcome} outcome
   */
  onHandlerReturned(claim, outcome) {
    this.running.delete(claim);
    this.lingering.delete(claim);
    this.finish(claim, outcome);
  }

  /**
   * Sets the outcome, unless the job has one. The rest of a fifo group can run only after a job that is done.
   * @param {Claim} claim
   * @param {Outcome} outcome
   */
  finish(claim, outcome) {
    claim.outcome ??= claim.forcedOutcome ?? outcome;
    if (claim.outcome.outcome !== 'done') this.#releaseRestOfGroup(claim);
  }

  /** @param {number} now */
  enforceTimeLimits(now) {
    const { hide, jobTimeout, log } = this.#options;
    for (const claim of this.running) {
      if (!claim.outcome && now >= claim.confirmedAt + hide) {
        this.#lose(claim);
      } else if (!claim.forcedOutcome && now >= claim.timesOutAt) {
        const reason = `timed out after ${jobTimeout} s`;
        log(`attempt ${claim.job.attempt} of ${claim} ${reason}`);
        claim.cancel({ outcome: 'retry', error: reason });
      } else if (claim.forcedOutcome && now >= claim.timesOutAt + CANCEL_TIME) {
        log(`the handler of ${claim} ignores its cancellation, and is left running`);
        this.onHandlerReturned(claim, claim.forcedOutcome);
      }
    }
  }

  /**
   * At most `room` more handlers may linger. Returns the room that is left.
   * @param {number} now
   * @param {number} room
   */
  freeSlotsOfDeleted(now, room) {
    const { concurrency, log } = this.#options;
    for (const claim of this.running) {
      if (now < claim.givesUpSlotAt) continue;
      if (room > 0) {
        log(`${claim} was deleted, but its handler is left running; its slot is used again`);
        this.running.delete(claim);
        this.lingering.add(claim);
        room--;
      } else if (!claim.isRefusedToLinger) {
        log(`${claim} was deleted, but its handler keeps its slot, because ${concurrency} such handlers are left `
          + 'running already; check `job.signal`');
        claim.isRefusedToLinger = true;
      }
    }
    return room;
  }

  /**
   * Releases waiting jobs at once, and running jobs after the grace period.
   * @param {number} now
   * @param {number} graceEnds
   */
  drain(now, graceEnds) {
    const { grace, log } = this.#options;
    for (const claim of this.unfinished()) {
      if (now >= graceEnds && this.running.has(claim) && !claim.forcedOutcome) {
        log(`the grace period has ended, so ${claim} is cancelled and will run again; \`grace\` is ${grace} s`);
        claim.cancel(RELEASE);
      }
      if (!this.running.has(claim) || now >= graceEnds + CANCEL_TIME) this.finish(claim, RELEASE);
    }
  }

  /**
   * @param {Claim} claim
   * @param {number} status
   * @param {number} sentAt
   * @param {unknown} sentProgress
   * @param {number} now
   */
  onExtended(claim, status, sentAt, sentProgress, now) {
    const isGone = status === 404 || status === 412;
    if (status < 300 || (isGone && claim.outcome)) { // its outcome may have overtaken the extension
      claim.confirmedAt = sentAt;
      if (claim.reports && claim.progress === sentProgress) claim.reports.progress = undefined;
    } else if (isGone) {
      this.#lose(claim);
      if (status === 404) claim.givesUpSlotAt = now + CANCEL_TIME; // a job that was lost otherwise can come back
    }
  }

  /**
   * @param {Claim} claim
   * @param {Record<string, any>} result
   * @param {number} now
   */
  onReported(claim, { status, problem }, now) {
    if (status < 300 || status === 404) { // 404 also follows a lost response
      this.held.delete(claim);
    } else if (problem?.type === '/problems/no-dead-letter') {
      this.#options.log(`${claim} is retried in an hour, because no dead-letter queue accepts it. `
        + 'To set one, call configure({ dead_letter: { queue: NAME, max_claims: 5 } })');
      claim.outcome = { ...claim.outcome, outcome: 'retry', after: REJECT_RETRY_TIME };
    } else if (status >= 429 && now < claim.confirmedAt + this.#options.hide) {
      claim.reportAt = now + REPORT_RETRY_TIME;
    } else {
      this.#lose(claim);
    }
  }

  /** @param {Claim} claim */
  #lose(claim) {
    this.#options.log(`lost the claim on ${claim}, which may run again unless it was deleted`);
    claim.cancel(RELEASE);
    claim.outcome = RELEASE;
    this.#releaseRestOfGroup(claim);
    this.held.delete(claim);
  }

  /** @param {Claim} claim */
  #releaseRestOfGroup(claim) {
    if (!claim.fifoGroup || !this.held.has(claim)) return;
    const held = [...this.held];
    for (const later of held.slice(held.indexOf(claim))) {
      if (later.fifoGroup === claim.fifoGroup && !this.running.has(later)) later.outcome ??= RELEASE;
    }
  }
}

/**
 * A clock can go back, at least in an application's tests.
 * @param {number} seconds
 */
function milliseconds(seconds) {
  return Math.max(Math.round(seconds * 1000), 0);
}

module.exports = { Claim, Claims, DONE, RELEASE };
