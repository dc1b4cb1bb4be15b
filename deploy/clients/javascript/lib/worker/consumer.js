// The requests of a worker to one queue.
//
// At any time, at most one request claims jobs, one reports outcomes and one extends claims. The first two are the same
// request unless a long poll is open, so a busy worker needs one round trip per batch of jobs.
'use strict';

const { Interrupter } = require('../connections.js');
const { BurrowError } = require('../errors.js');
const { backOff, monotonic } = require('../time.js');
const { entryError } = require('../transport.js');
const { MAX_BATCH_ENTRIES, newIdempotencyKey } = require('../values.js');
const { Claim, Claims, RELEASE } = require('./claims.js');
const { RateWatch } = require('./rate.js');
const { Reports } = require('./reports.js');

/** @typedef {import('../transport.js').Response} Response */

const POLL_INTERVAL = 0.1; // at least, because a node that is shutting down ends its polls at once
const POLL_OPEN_TIME = 0.5; // a younger poll is not closed, because its response may be on its way
const POLL_CLOSE_TIME = 0.25; // for a proxy to pass the close on; until then the poll could claim what is released
const RESERVATION_TIME = 1; // a slower claim no longer keeps its slots from other queues
const FINAL_TIME = 5; // for the last outcomes to be confirmed
const MAX_HELD = 2 * MAX_BATCH_ENTRIES;
const FATAL_STATUSES = [400, 401, 403, 414, 421]; // not 404, which comes from a node that is not upgraded yet

/** A request and its retries. A claim is retried unchanged, so it gets the same jobs after a lost response. */
class Exchange {
  limit = 0; // how many jobs it may claim
  wait = 0; // above 0 for a long poll
  reportsAll = false; // no other job was held, which could have blocked its group
  /** @type {unknown[]} Of an extension: what each entry reports. */
  progress = [];
  failures = 0;
  retryAt = 0;
  sentAt = 0;
  /** @type {Interrupter | null} */
  inFlight = null;

  /**
   * @param {string} path
   * @param {object} document
   * @param {Claim[]} claims One for each entry of the document.
   * @param {number} now
   */
  constructor(path, document, claims, now) {
    /** @type {import('../transport.js').Request & {headers: Record<string, string>}} */
    this.request = { method: 'POST', path, body: JSON.stringify(document), headers: {} };
    this.claims = claims;
    this.createdAt = now;
  }

  /** @param {number} now */
  isDue(now) {
    return !this.inFlight && now >= this.retryAt;
  }
}

class Consumer {
  hasBacklog = true; // the last claim found jobs
  claimEndedAt = -Infinity;
  foundEmptyAt = -Infinity;
  /** @type {BurrowError | null} */
  error = null;
  #transport;
  #options;
  #tasks;
  /** @type {Exchange | null} */
  #claiming = null;
  /** @type {Exchange | null} */
  #reporting = null;
  /** @type {Exchange | null} */
  #extending = null;
  #nextClaimAt = 0;
  #nextReportAt = 0;
  #isStopping = false;
  #graceEnds = Infinity;
  #giveUpAt = Infinity;
  #hasReachedNode = false;
  #hasSucceeded = false;
  #unauthorizedSince = Infinity; // the first 401 after the last success
  #lastWarning = '';

  /**
   * @param {import('../transport.js').Transport} transport
   * @param {import('../../burrow.js').Handler} handler
   * @param {import('./options.js').Options} options
   * @param {import('./tasks.js').Tasks} tasks
   */
  constructor(transport, handler, options, tasks) {
    this.handler = handler;
    this.claims = new Claims(options);
    this.rate = new RateWatch(transport, tasks);
    this.#transport = transport;
    this.#options = options;
    this.#tasks = tasks;
  }

  /** @param {number} now */
  canClaim(now) {
    const isOccupied = this.#claiming || this.#reporting || this.claims.held.size > MAX_HELD;
    return !isOccupied && !this.#isStopping && now >= this.#nextClaimAt;
  }

  /** @param {number} now */
  reservedSlots(now) {
    const exchange = this.#claiming;
    return exchange && this.hasBacklog && now < exchange.createdAt + RESERVATION_TIME ? exchange.limit : 0;
  }

  /** @param {number} now */
  hasStopped(now) {
    if (!this.#isStopping || this.claims.unfinished().length) return false;
    return now >= this.#giveUpAt || !(this.claims.held.size || this.#claiming);
  }

  /**
   * Prepares a claim. If there are outcomes, it carries them and does not wait.
   * @param {number} now
   * @param {number} limit
   * @param {number} wait
   */
  claim(now, limit, wait) {
    const exchange = settlement(this.claims.reportable(now), now);
    exchange.limit = Math.min(limit, MAX_BATCH_ENTRIES);
    // The first response shows that the key is valid, so it should come at once.
    exchange.wait = this.#hasSucceeded && !exchange.claims.length ? wait : 0;
    exchange.reportsAll = exchange.claims.length === this.claims.held.size;
    exchange.request.path += `?take=true&hide=${this.#options.hide}&limit=${exchange.limit}&wait=${exchange.wait}`;
    exchange.request.headers['Idempotency-Key'] = newIdempotencyKey();
    exchange.request.headers.Prefer = 'one-per-group, outlive-ttl';
    if (this.#options.workerName) exchange.request.headers['Burrow-Worker'] = this.#options.workerName;
    exchange.request.expectedWarning = 'worker-ignored';
    this.#claiming = exchange;
    if (exchange.claims.length) this.#reporting = exchange;
  }

  /** @param {number} now */
  sendRequests(now) {
    if (now >= this.#giveUpAt) return;
    if (!this.#reporting && now >= this.#nextReportAt) {
      const claims = this.claims.reportable(now);
      if (claims.length) this.#reporting = settlement(claims, now);
    }
    if (!this.#extending || this.#extending.isDue(now)) this.#extending = this.#extension(now);
    for (const exchange of this.#exchanges()) {
      if (exchange.isDue(now)) this.#send(exchange, now);
    }
  }

  /**
   * Advances the shutdown. Call it until hasStopped().
   * @param {number} now
   * @param {number} grace
   */
  drain(now, grace) {
    if (!this.#isStopping) {
      this.#isStopping = true;
      // A failed claim may have taken jobs, which must be released.
      for (const exchange of this.#exchanges()) exchange.retryAt = now;
    }
    const poll = this.#claiming;
    if (poll?.wait) {
      this.#nextReportAt = now + POLL_CLOSE_TIME;
      if (now >= poll.sentAt + POLL_OPEN_TIME) poll.inFlight?.interrupt();
    }
    this.#graceEnds = Math.min(this.#graceEnds, now + grace);
    this.claims.drain(now, this.#graceEnds);
    if (!this.claims.unfinished().length) this.#giveUpAt = Math.min(this.#giveUpAt, now + FINAL_TIME);
  }

  close() {
    for (const claim of this.claims.running) claim.cancel(RELEASE);
    for (const exchange of this.#exchanges()) exchange.inFlight?.interrupt();
  }

  #exchanges() {
    return /** @type {Exchange[]} */ ([this.#claiming, this.#reporting, this.#extending].filter(Boolean));
  }

  /**
   * Each retry is a new request, so that it covers the jobs that were claimed in the meantime.
   * @param {number} now
   */
  #extension(now) {
    const claims = this.claims.extendable(now);
    if (!claims.length) return null;
    const messages = claims.map((claim) => claim.extensionEntry(now));
    const exchange = new Exchange('/~extend', { hide: this.#options.hide, messages }, claims, now);
    exchange.progress = messages.map(({ progress }) => progress);
    exchange.failures = this.#extending?.failures ?? 0;
    return exchange;
  }

  /**
   * @param {Exchange} exchange
   * @param {number} now
   */
  #send(exchange, now) {
    const { hide, log } = this.#options;
    const timeout = exchange.wait + Math.min(Math.max(hide / 3, 1), 30); // leaves time to try another node
    exchange.inFlight = new Interrupter();
    exchange.sentAt = now;
    const attempt = this.#transport.attempt(exchange.request, timeout, exchange.inFlight, log).catch((error) => error);
    this.#tasks.add(attempt, (result) => this.#onResult(exchange, result, monotonic()));
  }

  /** @param {Exchange} exchange */
  #end(exchange) {
    if (exchange === this.#claiming) this.#claiming = null;
    if (exchange === this.#reporting) this.#reporting = null;
    if (exchange === this.#extending) this.#extending = null;
  }

  /**
   * @param {Exchange} exchange
   * @param {Response | Error} result
   * @param {number} now
   */
  #onResult(exchange, result, now) {
    exchange.inFlight = null;
    try {
      if (result instanceof Error) throw result;
      this.#hasReachedNode = true;
      this.#hasSucceeded = true;
      this.#unauthorizedSince = Infinity;
      if (exchange === this.#extending) this.#onExtended(exchange, result, now);
      if (exchange === this.#reporting) this.#onReported(exchange, result, now);
      if (exchange === this.#claiming) this.#onClaimed(exchange, result, now);
      this.#end(exchange);
    } catch (error) {
      if (!(error instanceof BurrowError)) throw error;
      if (error.status === 401) this.#unauthorizedSince = Math.min(this.#unauthorizedSince, now);
      const isTooLarge = exchange === this.#reporting && error.status === 413;
      if (isTooLarge && this.claims.shrinkReport(exchange.claims)) this.#end(exchange);
      else if (exchange === this.#claiming) this.#onClaimFailed(exchange, error, now);
      else this.#retryOrGiveUp(exchange, error, now);
    }
  }

  /**
   * @param {Exchange} exchange
   * @param {Response} response
   * @param {number} now
   */
  #onExtended(exchange, response, now) {
    const { results } = response.document;
    exchange.claims.forEach((claim, index) => {
      this.claims.onExtended(claim, results[index].status, exchange.sentAt, exchange.progress[index], now);
    });
    for (const result of results) {
      if (result.status >= 300 && ![404, 412].includes(result.status)) throw entryError(response, result);
    }
  }

  /**
   * @param {Exchange} exchange
   * @param {Response} response
   * @param {number} now
   */
  #onReported(exchange, response, now) {
    this.#reporting = null; // even if the claim in the same request has failed
    exchange.claims.forEach((claim, index) => this.claims.onReported(claim, response.document.results[index], now));
  }

  /**
   * @param {Exchange} exchange
   * @param {Response} response
   * @param {number} now
   */
  #onClaimed(exchange, response, now) {
    const { document, headers } = response;
    if (document.take_error) throw entryError(response, document.take_error);
    const delivery = {
      queue: this.#transport.queueName,
      isFifo: headers['burrow-groups'] === 'fifo',
      isNamed: 'burrow-worker' in headers,
      maxClaims: Number(headers['burrow-max-claims'] ?? 0),
      sentAt: exchange.createdAt,
      receivedAt: now,
    };
    const keepsReports = 'burrow-keep-finished' in headers;
    for (const message of document.messages) {
      const reports = keepsReports ? new Reports(message.id, this.#options.log) : null;
      this.claims.held.add(new Claim(message, delivery, reports));
    }
    this.#lastWarning = '';
    this.claimEndedAt = now;
    this.hasBacklog = document.messages.length > 0;
    this.rate.onJobsClaimed(document.messages.length);
    if (!this.hasBacklog && exchange.reportsAll) this.foundEmptyAt = exchange.createdAt;
    if (!this.hasBacklog && exchange.wait) {
      this.#nextClaimAt = exchange.sentAt + POLL_INTERVAL;
      this.rate.onEmptyPoll();
    }
  }

  /**
   * @param {BurrowError} error
   * @param {number} now
   */
  #isFatal({ status }, now) {
    if (status === 401 && this.#hasSucceeded && this.#transport.credentials.isReplaceable) {
      return now >= this.#unauthorizedSince + this.#options.hide; // the new key may be late
    }
    return FATAL_STATUSES.includes(status);
  }

  /**
   * @param {Exchange} exchange
   * @param {BurrowError} error
   * @param {number} now
   */
  #onClaimFailed(exchange, error, now) {
    this.hasBacklog = false;
    this.rate.reset();
    if (this.#isFatal(error, now)) { // running jobs may still be able to finish
      this.#warn(`${error.message}; stopping`);
      this.error ??= error;
      this.#end(exchange);
    } else if (this.#isStopping && exchange !== this.#reporting) {
      this.#end(exchange);
    } else if (error.type === '/problems/queue-paused' && this.#options.exitWhenEmpty && !this.claims.held.size) {
      this.#warn(`${error.message}; treating the queue as empty`);
      this.foundEmptyAt = now;
      this.#nextClaimAt = now + 1;
      this.#end(exchange);
    } else if (error.type === '/problems/rate-limited' && exchange.claims.length && !exchange.failures) {
      this.#nextClaimAt = now + 1; // a retry would repeat the outcomes, which uses the allowance of heartbeats
      this.#end(exchange);
    } else if (error.type === '/problems/dedupe-full' && exchange.request.headers['Idempotency-Key']) {
      delete exchange.request.headers['Idempotency-Key'];
    } else {
      this.#retryOrGiveUp(exchange, error, now);
    }
  }

  /**
   * @param {Exchange} exchange
   * @param {BurrowError} error
   * @param {number} now
   */
  #retryOrGiveUp(exchange, error, now) {
    if (error.type && ![404, 405].includes(error.status)) this.#hasReachedNode = true; // not a proxy or a redirect
    const isUnreachable = !this.#hasReachedNode && exchange.failures + 1 >= this.#transport.endpoints.length;
    const isUntrusted = error.status === 0 && !error.retryable;
    if (this.#isFatal(error, now) || (isUnreachable && (isUntrusted || this.#options.exitWhenEmpty))) {
      this.error ??= error;
      this.#graceEnds = now;
      this.#giveUpAt = now;
      return;
    }
    this.#warn(`${error.message}; retrying`);
    exchange.retryAt = now + Math.min(Math.max(backOff(exchange.failures), error.retryAfter), this.#options.hide / 6);
    exchange.failures++;
  }

  /** @param {string} text */
  #warn(text) {
    if (text !== this.#lastWarning) this.#options.log(`${this.#transport.queueName}: ${text}`);
    this.#lastWarning = text;
  }
}

/**
 * @param {Claim[]} claims
 * @param {number} now
 */
function settlement(claims, now) {
  const messages = claims.map((claim) => claim.outcomeEntry());
  return new Exchange('/~settle', { messages }, claims, now);
}

module.exports = { Consumer };
