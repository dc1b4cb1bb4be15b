// The worker. It follows the rules of the manual's page "The worker loop".
//
//     Worker      shares the slots between queues, starts handlers, and decides when to stop
//       Consumer  one per queue: the requests that claim jobs, extend claims and report outcomes
//         Claims  the jobs that it holds: their order, time limits and outcomes
//
// This state changes only within the loop of run(). Tasks hands it the results of requests and handlers.
'use strict';

const { BurrowError } = require('../errors.js');
const { monotonic } = require('../time.js');
const { RELEASE } = require('./claims.js');
const { Consumer } = require('./consumer.js');
const { runHandler } = require('./handlers.js');
const { Isolation } = require('./isolation.js');
const { processSignals } = require('./signals.js');
const { Tasks } = require('./tasks.js');

const TICK = 0.05; // the precision of all timers
const MAX_POLL_TIME = 20;
const SLOT_WAIT_TIME = 1; // a job that gets no slot in this time is released for other workers

class Worker {
  #options;
  #consumers; // the one whose turn is next comes first
  #isolation;
  #tasks = new Tasks();
  #isStopping = false;
  #busyAt = -Infinity; // the last time at which a job was unfinished

  /**
   * @param {{transport: import('../transport.js').Transport, handler: import('../../burrow.js').Handler}[]} sources
   * @param {import('./options.js').Options} options
   */
  constructor(sources, options) {
    this.#options = options;
    this.#consumers = sources.map(({ transport, handler }) => new Consumer(transport, handler, options, this.#tasks));
    this.#isolation = new Isolation(this.#consumers.map(({ claims }) => claims), options);
  }

  async run() {
    const signals = this.#options.signals ? processSignals : null;
    signals?.join();
    try {
      for (;;) {
        if (signals?.first || this.#options.signal?.aborted) this.#isStopping = true;
        const now = monotonic();
        this.#advance(now, signals?.isRepeated ? 0 : this.#options.grace);
        if (this.#consumers.every((consumer) => consumer.hasStopped(now))) break;
        await this.#tasks.runCallbacks(TICK);
        this.#reportStall(monotonic() - now);
      }
    } finally {
      for (const consumer of this.#consumers) consumer.close();
      signals?.leave(this.#options.log);
    }
    for (const { error } of this.#consumers) {
      if (error) throw error;
    }
    if (this.#holdsJobs()) throw new BurrowError(0, { detail: 'no node confirmed the last outcomes' });
  }

  /**
   * A claim can be lost after a stall of two thirds of `hide`, so the warning comes a little earlier.
   * @param {number} seconds The time of one turn of the worker's loop.
   */
  #reportStall(seconds) {
    const { hide, log } = this.#options;
    if (seconds < hide / 2) return;
    log(`the event loop was blocked for ${seconds.toFixed(1)} s, or the process was suspended. No claim was extended, `
      + 'so jobs may run again. Move blocking code to a worker thread, use `burrow work`, '
      + `or raise \`hide\` from ${hide} to ${Math.ceil(3 * seconds)}`);
  }

  /**
   * @param {number} now
   * @param {number} grace
   */
  #advance(now, grace) {
    let room = this.#options.concurrency - this.#sum(({ claims }) => claims.lingering.size);
    for (const { claims, error } of this.#consumers) {
      claims.enforceTimeLimits(now);
      room = claims.freeSlotsOfDeleted(now, room);
      if (claims.unfinished().length) this.#busyAt = now;
      if (error) this.#isStopping = true;
    }
    if (this.#consumers.every((consumer) => this.#isExhausted(consumer))) this.#isStopping = true;
    if (this.#isStopping) {
      for (const consumer of this.#consumers) consumer.drain(now, grace);
    } else {
      for (const { rate } of this.#consumers) rate.advance(now);
      this.#isolation.advance(now);
      this.#startJobs(now);
      this.#claimJobs(now);
    }
    for (const consumer of this.#consumers) consumer.sendRequests(now);
  }

  /** @param {number} now */
  #startJobs(now) {
    const { concurrency, log } = this.#options;
    let free = concurrency - this.#sum(({ claims }) => claims.running.size);
    for (const consumer of this.#consumers) {
      const { claims, handler } = consumer;
      for (const claim of claims.startable(now)) {
        if (free <= 0) {
          this.#waitForSlot(consumer, claim, now);
        } else if (this.#isolation.mayStart(claim, now)) {
          free--;
          claims.start(claim, now);
          const returned = runHandler(handler, claim, log);
          this.#tasks.add(returned, (outcome) => this.#onHandlerReturned(consumer, claim, outcome));
          if (monotonic() > now + TICK) return; // the handler has blocked, and the heartbeat may be due
        }
      }
    }
  }

  /**
   * @param {Consumer} consumer
   * @param {import('./claims.js').Claim} claim
   * @param {import('./claims.js').Outcome} outcome
   */
  #onHandlerReturned(consumer, claim, outcome) {
    claim.ranFor = monotonic() - claim.startedAt;
    consumer.claims.onHandlerReturned(claim, outcome);
    this.#isolation.onJobEnded(claim);
    for (const other of this.#consumers) {
      if (other !== consumer) other.rate.onOtherJobEnded(claim.ranFor);
    }
  }

  /**
   * A release would spend a queue's rate, so the job of such a queue waits longer.
   * @param {Consumer} consumer
   * @param {import('./claims.js').Claim} claim
   * @param {number} now
   */
  #waitForSlot({ claims, rate }, claim, now) {
    rate.onWaiting(claim.receivedAt, now);
    const patience = rate.isLimited ? this.#options.hide : SLOT_WAIT_TIME;
    if (now >= claim.receivedAt + patience) claims.finish(claim, RELEASE);
  }

  /** @param {number} now */
  #claimJobs(now) {
    const ready = this.#consumers.filter((consumer) => consumer.canClaim(now) && !this.#isExhausted(consumer)
      && this.#isolation.mayClaim(consumer.claims, now));
    const free = this.#options.concurrency - this.#sum(({ claims }) => claims.slotsNeeded());
    if (!ready.length) return;
    if (free <= 0) {
      for (const consumer of ready) {
        if (!consumer.hasBacklog) consumer.rate.onWaiting(consumer.claimEndedAt, now);
      }
      return;
    }
    if (this.#consumers.length === 1) {
      this.#claim(ready[0], now, free, this.#pollTime());
      return;
    }
    // An empty queue must not keep slots from the others, so it polls for one job without reserving a slot.
    for (const consumer of ready) {
      if (!consumer.hasBacklog) this.#claim(consumer, now, 1, this.#pollTime());
    }
    const reserved = this.#sum((consumer) => consumer.reservedSlots(now));
    this.#shareSlots(now, free - reserved, ready.filter((consumer) => consumer.hasBacklog));
  }

  /**
   * The queue with the fewest jobs goes first, so that slow jobs cannot take over all slots.
   * @param {number} now
   * @param {number} free
   * @param {Consumer[]} waiting
   */
  #shareSlots(now, free, waiting) {
    waiting.sort((one, other) => one.claims.slotsNeeded() - other.claims.slotsNeeded());
    const kept = this.#slotsKeptForRates();
    for (const [index, consumer] of waiting.entries()) {
      const available = consumer.rate.needsSlot ? free : free - kept;
      if (available <= 0) continue;
      const share = Math.ceil(available / (waiting.length - index));
      free -= share;
      this.#claim(consumer, now, share, 0);
      this.#consumers = [...this.#consumers.filter((other) => other !== consumer), consumer];
    }
  }

  /**
   * @param {Consumer} consumer
   * @param {number} now
   * @param {number} slots
   * @param {number} wait
   */
  #claim(consumer, now, slots, wait) {
    consumer.claim(now, slots + this.#isolation.beginClaim(consumer.claims), wait);
  }

  /** One for each queue that needs it, until these queues have half of all slots. */
  #slotsKeptForRates() {
    const queues = this.#sum(({ rate }) => Number(rate.needsSlot));
    const used = this.#sum(({ rate, claims }) => (rate.needsSlot ? claims.slotsNeeded() : 0));
    return Math.min(queues, Math.max(Math.floor(this.#options.concurrency / 2) - used, 0));
  }

  #pollTime() {
    if (this.#options.exitWhenEmpty) return this.#holdsJobs() ? 1 : 0;
    // A claim is counted from the start of its poll, so most of it should remain at the end.
    return Math.min(Math.max(Math.floor(this.#options.hide / 3), 1), MAX_POLL_TIME);
  }

  #holdsJobs() {
    return this.#consumers.some(({ claims }) => claims.held.size);
  }

  /**
   * A job can send to any queue, so only a claim that began after the last job shows that a queue is empty.
   * @param {Consumer} consumer
   */
  #isExhausted(consumer) {
    return this.#options.exitWhenEmpty && !consumer.claims.held.size && consumer.foundEmptyAt > this.#busyAt;
  }

  /** @param {(consumer: Consumer) => number} count */
  #sum(count) {
    return this.#consumers.reduce((sum, consumer) => sum + count(consumer), 0);
  }
}

module.exports = { Worker };
