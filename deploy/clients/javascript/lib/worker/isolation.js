// Keeps the jobs that may have killed their workers apart from each other, and from jobs on their last attempt.
//
// This is rule 8 of worker-rules.md. A job loses an attempt if its worker dies while it is held, even if it has not
// started, so a job that cannot run here is released. If it has lost a worker, it is then first in line again: a delay
// would clear its `expired_claims`.
//
// A suspect may be healthy, and any young (newly received) job may still kill the worker. So when the last attempt
// of a suspect arrives, the worker suspends its claims until it has no young job. If it has one already, the suspect
// waits in its queue, where a crash costs it nothing.
'use strict';

const { MAX_BATCH_ENTRIES } = require('../values.js');
const { RELEASE } = require('./claims.js');

/** @typedef {import('./claims.js').Claim} Claim */
/** @typedef {import('./claims.js').Claims} Claims */

const PAUSE_TIME = 1; // for other workers to take the declined jobs
const ARRIVAL_TIME = 0.25; // for the jobs that were lost together with a suspect to arrive and be declined
const YOUNG_TIME = 4; // of a job that has lost no worker; short, because a released suspect suspends every busy worker
const MAX_DEFERRALS = 3; // priorities, groups and partitions can put other jobs ahead of a released suspect every time
const MAX_LOGGED = 1000; // postponed attempts that are remembered, because each can come back every second

/**
 * @param {Claim} claim
 * @param {Claim} other
 */
function endangers(claim, other) {
  return other.isLast && (claim.isSuspect || (other.isSuspect && claim.hasLostWorker));
}

/**
 * @param {Claim} claim
 * @param {Claim} other
 */
function conflict(claim, other) {
  return claim !== other && (endangers(claim, other) || endangers(other, claim));
}

/**
 * It doubles with each lost worker, so that even a long job finishes in the end before the culprit joins it.
 * @param {Claim} suspect
 * @param {number} hide
 */
function probationTime(suspect, hide) {
  return hide * 2 ** Math.max(suspect.expiredClaims - 2, 0);
}

/** The jobs of one queue that were released since its last claim. */
class Declined {
  count = 0;
  pauseEnds = -Infinity;
}

class Isolation {
  #queues;
  #hide;
  #log;
  #maxSuspects = 1;
  /** @type {Claim[]} The waiting and running jobs that have lost a worker. */
  #watched = [];
  /** @type {Map<Claims, Declined>} */
  #declined = new Map();
  /** @type {Claim[]} On their last attempt, and still held. */
  #lastSuspects = [];
  #expectedUntil = -Infinity; // a suspect that last attempts have kept out may come back
  /** @type {string[]} */
  #deferredIds = [];
  /** @type {string[]} */
  #logged = [];
  #isSuspended = false;
  /** @type {Claims | null} This queue claims first afterwards. */
  #suspendedFor = null;
  #resumedAt = -Infinity;

  /**
   * @param {Claims[]} queues
   * @param {import('./options.js').Options} options
   */
  constructor(queues, { hide, log }) {
    this.#queues = queues;
    this.#hide = hide;
    this.#log = log;
  }

  /**
   * Accepts or declines each new job. Call it before jobs are started.
   * @param {number} now
   */
  advance(now) {
    this.#watched = this.#watched.filter(
      (claim) => !claim.outcome || this.#queues.some(({ running }) => running.has(claim)),
    );
    this.#lastSuspects = this.#lastSuspects.filter((claim) => this.#queues.some(({ held }) => held.has(claim)));
    for (const claims of this.#queues) {
      for (const claim of claims.unfinished()) {
        if (claim.admission === 'new') {
          this.#admit(claims, claim, now);
        } else if (claim.isSuspect && !claims.running.has(claim) && !this.#isYoung(claim, now)) {
          this.#decline(claims, claim, now);
          this.#expectedUntil = now + this.#hide;
        }
      }
    }
    if (!this.#isSuspended) return;
    this.#releaseNewJobs();
    if (!this.#hasYoungJob(now)) {
      this.#isSuspended = false;
      this.#resumedAt = now;
    }
  }

  /**
   * @param {Claim} claim
   * @param {number} now
   */
  mayStart(claim, now) {
    if (this.#lastSuspects.some((other) => other.outcome && this.#isYoung(other, now))) return false;
    if (!claim.isSuspect) return true;
    if (claim.isLast && now < claim.receivedAt + ARRIVAL_TIME) return false;
    const held = this.#queues.flatMap((claims) => [...claims.held]);
    return !held.some((other) => other.admission === 'declined' || conflict(claim, other));
  }

  /**
   * @param {Claims} claims
   * @param {number} now
   */
  mayClaim(claims, now) {
    if (this.#isSuspended || (claims !== this.#suspendedFor && now < this.#resumedAt + ARRIVAL_TIME)) return false;
    const declined = this.#declined.get(claims);
    if (!declined) return true;
    return now >= declined.pauseEnds && [...claims.held].every((claim) => claim.admission !== 'declined');
  }

  /**
   * Returns how many declined jobs the claim has to get past.
   * @param {Claims} claims
   */
  beginClaim(claims) {
    const count = this.#declined.get(claims)?.count ?? 0;
    this.#declined.delete(claims);
    return count;
  }

  /** @param {Claim} claim */
  onJobEnded(claim) {
    if (claim.isSuspect) this.#maxSuspects = Math.min(2 * this.#maxSuspects, MAX_BATCH_ENTRIES);
    for (const declined of this.#declined.values()) declined.pauseEnds = -Infinity;
  }

  /**
   * @param {Claim} claim
   * @param {number} now
   */
  #isYoung(claim, now) {
    return now < claim.receivedAt + (claim.hasLostWorker ? this.#hide : Math.min(this.#hide, YOUNG_TIME));
  }

  /** The jobs that run, or that will start even if claims are suspended. */
  #activeJobs() {
    return [...this.#watched, ...this.#queues.flatMap(({ running }) => [...running])];
  }

  /** @param {number} now */
  #hasYoungJob(now) {
    return this.#activeJobs().some((claim) => this.#isYoung(claim, now));
  }

  /** They need no delay, because nothing is claimed until they can run. */
  #releaseNewJobs() {
    for (const claims of this.#queues) {
      for (const claim of claims.unfinished()) {
        if (claim.hasLostWorker || claims.running.has(claim)) continue;
        this.#postpone(claim);
        claims.finish(claim, RELEASE);
      }
    }
  }

  /** @param {number} now */
  #suspectsOnProbation(now) {
    const suspects = this.#watched.filter((claim) => claim.isSuspect);
    return suspects.filter((claim) => now < claim.startedAt + probationTime(claim, this.#hide)).length;
  }

  /**
   * @param {Claim} claim
   * @param {number} now
   */
  #hasRoomFor(claim, now) {
    if (claim.isSuspect && this.#suspectsOnProbation(now) >= this.#maxSuspects) return false;
    if (claim.isLast && now < this.#expectedUntil) return false;
    return !this.#watched.some((other) => conflict(claim, other));
  }

  /**
   * Returns whether it can stay.
   * @param {Claims} claims
   * @param {Claim} suspect
   * @param {number} now
   */
  #makeRoomForLastSuspect(claims, suspect, now) {
    this.#lastSuspects.push(suspect);
    const conflicts = this.#activeJobs().filter((other) => conflict(suspect, other));
    const oldConflicts = conflicts.filter((other) => !this.#isYoung(other, now));
    if (!oldConflicts.length) { // an old job may run for hours, so the queues do not wait for it
      if (!this.#isSuspended) {
        this.#log(`claims are paused so that ${suspect} can run alone, because it has lost a worker and is on its `
          + `last attempt. A higher \`max_claims\` for ${suspect.job.queue} avoids this`);
      }
      this.#isSuspended = true;
      this.#suspendedFor = claims;
    } else if (oldConflicts.some((other) => other.isLast && !other.isSuspect)) {
      this.#expectedUntil = now + this.#hide;
    }
    if (conflicts.length) return false;
    if (this.#hasYoungJob(now) && this.#deferredIds.filter((id) => id === suspect.job.id).length < MAX_DEFERRALS) {
      this.#deferredIds = [...this.#deferredIds, suspect.job.id].slice(-MAX_DEFERRALS * MAX_BATCH_ENTRIES);
      return false;
    }
    return true;
  }

  /**
   * @param {Claims} claims
   * @param {Claim} claim
   * @param {number} now
   */
  #admit(claims, claim, now) {
    const isLastSuspect = claim.isSuspect && claim.isLast;
    const hasRoom = isLastSuspect ? this.#makeRoomForLastSuspect(claims, claim, now) : this.#hasRoomFor(claim, now);
    if (!hasRoom) {
      this.#decline(claims, claim, now);
      return;
    }
    claim.admission = 'accepted';
    if (claim.hasLostWorker) this.#watched.push(claim);
  }

  /** @param {Claim} claim */
  #postpone(claim) {
    claim.admission = 'declined';
    const attempt = JSON.stringify([claim.job.queue, claim.job.id, claim.job.attempt]);
    if (this.#logged.includes(attempt)) return;
    if (this.#logged.push(attempt) > MAX_LOGGED) this.#logged.shift();
    const reason = claim.isSuspect
      ? 'it has lost a worker, and such jobs restart gradually'
      : 'it must not run beside a job that has lost a worker';
    this.#log(`${claim} is postponed without using an attempt, because ${reason}`);
  }

  /**
   * @param {Claims} claims
   * @param {Claim} claim
   * @param {number} now
   */
  #decline(claims, claim, now) {
    this.#postpone(claim);
    if (!claim.hasLostWorker) {
      claims.finish(claim, { ...RELEASE, after: this.#hide });
      return;
    }
    claims.finish(claim, RELEASE);
    const declined = this.#declined.get(claims) ?? new Declined();
    declined.count++;
    declined.pauseEnds = now + PAUSE_TIME;
    this.#declined.set(claims, declined);
  }
}

module.exports = { Isolation };
