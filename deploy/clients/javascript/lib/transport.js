// Requests to a queue: which node gets them, with which key, and how they are retried.
'use strict';

const { ConnectionLimit } = require('./connection_limit.js');
const { Endpoint, Interrupter } = require('./connections.js');
const { BurrowError } = require('./errors.js');
const { backOff, monotonic, sleep } = require('./time.js');

/** @typedef {import('./connections.js').Request} Request */
/** @typedef {import('./connections.js').Response} Response */

const MIN_ATTEMPT_TIME = 1; // even with a deadline of 0
const MAX_ATTEMPT_TIME = 15;
const MAX_RETRY_AFTER = 60;
const MAX_WARNINGS = 1000;

const loggedWarnings = new Set(); // with the queue's name

/** Uses one node until it fails, and then the next. */
class Transport {
  #current = 0;
  #connectionLimit = new ConnectionLimit();

  /**
   * @param {string | string[]} urls
   * @param {import('./credentials.js').Credentials} credentials
   * @param {number} deadline
   * @param {import('./proxy.js').HttpProxy | null} proxy
   * @param {import('../burrow.js').Log} log
   */
  constructor(urls, credentials, deadline, proxy, log) {
    const list = Array.isArray(urls) ? urls : String(urls).split(/,\s*(?=https?:\/\/)/);
    if (!list.length) throw new TypeError('a queue needs at least one URL');
    this.endpoints = list.map((url) => new Endpoint(String(url), proxy));
    this.queueName = this.endpoints[0].queueName;
    this.log = log;
    this.credentials = credentials;
    this.deadline = Math.max(deadline, 0);
  }

  /**
   * Retries `request` until the deadline.
   * @param {Request} request
   * @param {object} [options]
   * @param {(response: Response) => void} [options.check] Can throw a BurrowError to make a response a failure.
   * @param {(string | null)[]} [options.neverRetry] Problem types.
   * @param {(error: BurrowError) => boolean} [options.onRetry] Is called before each back-off. It returns true if a
   *   part of the request has succeeded, and the back-off then starts over.
   * @param {() => Promise<Request>} [options.nextRequest] Is called after each back-off.
   * @param {number} [options.calledAt] The time spent waiting for other requests counts towards the deadline.
   */
  async call(request, options = {}) {
    const { check, neverRetry, onRetry, nextRequest, calledAt = monotonic() } = options;
    const end = calledAt + this.deadline;
    for (let failures = 0; ; failures++) {
      try {
        const response = await this.#attemptWithinLimit(request, end, failures);
        check?.(response);
        return response;
      } catch (error) {
        if (!(error instanceof BurrowError) || !error.retryable || neverRetry?.includes(error.type)) throw error;
        const remaining = end - monotonic();
        if (error.retryAfter >= remaining) throw error;
        if (onRetry?.(error)) failures = 0;
        await sleep(Math.min(Math.max(backOff(failures), error.retryAfter), remaining));
        if (nextRequest) request = await nextRequest();
      }
    }
  }

  /**
   * @param {Request} request
   * @param {number} end
   * @param {number} failures
   */
  async #attemptWithinLimit(request, end, failures) {
    const patience = end + MIN_ATTEMPT_TIME - monotonic();
    if ((patience < 0 && !failures) || !await this.#connectionLimit.acquire(patience)) {
      const detail = `the deadline passed while the call waited for earlier requests to ${this.queueName}`;
      throw new BurrowError(0, { detail });
    }
    try {
      return await this.attempt(request, this.#timeout(end - monotonic(), failures));
    } finally {
      this.#connectionLimit.release();
    }
  }

  /**
   * Sends `request` to the current node, and throws a BurrowError unless it succeeds.
   * @param {Request} request
   * @param {number} timeout
   */
  async attempt(request, timeout, interrupter = new Interrupter(), log = this.log) {
    const index = this.#current;
    const leaveNode = () => {
      if (!request.keepsNode && index === this.#current) this.#current = (index + 1) % this.endpoints.length;
    };
    const timer = setTimeout(() => {
      leaveNode();
      this.endpoints[index].discardConnections(); // after a failover, they are all silent
      interrupter.interrupt();
    }, timeout * 1000);
    try {
      const token = this.credentials.token();
      let response = await this.endpoints[index].send(request, token, interrupter);
      if (response.status === 401 && this.credentials.token({ reread: true }) !== token) {
        response = await this.endpoints[index].send(request, this.credentials.token(), interrupter);
      }
      this.#logWarnings(request, response, log);
      throwUnlessSuccessful(response);
      return response;
    } catch (error) {
      if (error instanceof BurrowError && mayDependOnNode(error) && !interrupter.isInterrupted) leaveNode();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Leaves time for up to two more nodes, in case this one accepts the connection and stays silent.
   * @param {number} remaining
   * @param {number} failures
   */
  #timeout(remaining, failures) {
    const untried = Math.min(this.endpoints.length - failures, 3);
    const share = untried > 1 && remaining > 0.5 ? remaining / untried : Math.max(remaining, MIN_ATTEMPT_TIME);
    return Math.min(share, MAX_ATTEMPT_TIME);
  }

  /**
   * @param {Request} request
   * @param {Response} response
   * @param {import('../burrow.js').Log} log
   */
  #logWarnings(request, response, log) {
    // Node.js joins the lines of a header with commas. Each line is a code and a sentence.
    for (const warning of response.headers['burrow-warning']?.split(/(?<=[.?]), (?=[a-z0-9_-]+ )/) ?? []) {
      const [code] = warning.split(' ', 1);
      if (code === request.expectedWarning) continue;
      const identity = `${this.queueName} ${warning}`;
      if (loggedWarnings.has(identity) || loggedWarnings.size >= MAX_WARNINGS) continue;
      loggedWarnings.add(identity);
      log(`${this.queueName}: ${warning.slice(code.length + 1)} (${code})`);
    }
  }
}

/** @param {Response} response */
function throwUnlessSuccessful({ status, headers, document }) {
  // A proxy's login page has neither.
  const isFromNode = (document && !Array.isArray(document)) || 'burrow-durability' in headers;
  if (status < 300 && isFromNode) return;
  throw new BurrowError(status, document ?? {}, Math.min(Number(headers['retry-after']) || 0, MAX_RETRY_AFTER));
}

/**
 * An error without a type is from the network or a proxy, and `not-found` from a node that is not upgraded yet.
 * @param {BurrowError} error
 */
function mayDependOnNode({ type, status }) {
  return !type || type === '/problems/not-found' || [401, 403, 408, 421].includes(status) || status >= 500;
}

/**
 * The error of one entry of a batch.
 * @param {Response} response
 * @param {Record<string, any>} result
 */
function entryError(response, result) {
  return new BurrowError(result.status, { request_id: response.headers['x-request-id'], ...result.problem });
}

module.exports = { MIN_ATTEMPT_TIME, Transport, entryError };
