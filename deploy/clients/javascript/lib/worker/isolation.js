// Runs a job alone if it may have killed its earlier workers, so that it cannot use up the attempts of other jobs.
'use strict';

const { RELEASE } = require('./claims.js');

class Isolation {
  /** @type {import('./claims.js').Claim | undefined} Until it has an outcome. */
  suspect;
  #queues;
  #hide;
  #drainsUntil = -Infinity;

  /**
   * @param {import('./claims.js').Claims[]} queues
   * @param {number} hide
   */
  constructor(queues, hide) {
    this.#queues = queues;
    this.#hide = hide;
  }

  /**
   * Chooses a suspect, and releases the other waiting jobs. Call it before jobs are started.
   * @param {number} now
   */
  advance(now) {
    if (!this.#isBusy()) this.#drainsUntil = -Infinity;
    if (!this.suspect || this.suspect.outcome) {
      this.suspect = this.#queues.flatMap((claims) => claims.startable(now)).find((claim) => claim.isSuspect);
      if (!this.suspect) return;
    }
    // Another job could kill the worker, which must not cost a last attempt. And another worker may be idle.
    const { suspect } = this;
    const mustNotWait = suspect.job.isLastAttempt || now >= suspect.receivedAt + this.#hide;
    if (mustNotWait && this.#queues.some(({ running }) => running.size && !running.has(suspect))) {
      this.suspect = undefined;
      this.#drainsUntil = now + this.#hide;
    }
    for (const claims of this.#queues) {
      for (const claim of claims.unfinished()) {
        if (claim !== this.suspect && !claims.running.has(claim)) claims.finish(claim, RELEASE);
      }
    }
  }

  isAlone() {
    return !this.#isBusy() && this.#queues.reduce((sum, claims) => sum + claims.held.size, 0) === 1;
  }

  /** @param {number} now */
  pausesClaims(now) {
    return Boolean(this.suspect) || now < this.#drainsUntil;
  }

  #isBusy() {
    return this.#queues.some((claims) => claims.running.size);
  }
}

module.exports = { Isolation };
