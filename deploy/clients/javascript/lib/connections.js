// HTTP requests to one node, over connections that are kept open. fetch() could neither use a proxy nor give up a
// connection, so it is used only if the application has configured it.
'use strict';

const { Buffer, http, https } = require('#builtins');
const { hasCustomFetch } = require('./custom_fetch.js');
const { BurrowError } = require('./errors.js');
const { proxyNote } = require('./proxy.js');
const { monotonic } = require('./time.js');

/** @typedef {import('./proxy.js').HttpProxy} HttpProxy */

/**
 * @typedef {object} Request
 * @property {string} method
 * @property {string} path Relative to the queue's URL.
 * @property {string | Uint8Array} [body]
 * @property {Record<string, string>} [headers]
 * @property {string} [expectedWarning] A code that is not logged.
 * @property {boolean} [keepsNode] After any error.
 * @property {() => void} [onDoubt] An attempt may take effect unnoticed, even if a resend gets a response.
 */

/**
 * @typedef {object} Response
 * @property {number} status
 * @property {Record<string, string | undefined>} headers With names in lower case.
 * @property {any} document Null unless the body is JSON.
 */

const QUEUE_URL = /^https?:\/\/[^/?#@]+(\/[^?#]*)?\/v1\.0\/[^/?#]+\/(?!~)[^/?#]+$/;
const MAX_POOL_AGE = 60; // so that requests follow a host name to its new address
const MAX_IDLE_TIME = 4;

/** @type {Map<string, Pool>} By origin and proxy. Queues share them, because a Queue is never closed. */
const pools = new Map();

/** Ends a request. Only fetch() and tunnels use its signal, which Node.js is slow to create and to watch. */
class Interrupter {
  isInterrupted = false;
  #controller = new AbortController();
  /** @type {import('#builtins').ClientRequest | null} */
  #outgoing = null;

  get signal() {
    return this.#controller.signal;
  }

  interrupt() {
    this.isInterrupted = true;
    this.#controller.abort();
    this.#outgoing?.destroy(new Error('the request was interrupted'));
  }

  /** @param {import('#builtins').ClientRequest | null} outgoing */
  watch(outgoing) {
    this.#outgoing = outgoing;
    if (this.isInterrupted) this.interrupt();
  }
}

class Pool {
  expiresAt = monotonic() + MAX_POOL_AGE;

  /**
   * @param {URL} url
   * @param {HttpProxy | null} proxy
   */
  constructor(url, proxy) {
    this.protocol = url.protocol === 'https:' ? https : http;
    this.agent = new this.protocol.Agent({ keepAlive: true, timeout: MAX_IDLE_TIME * 1000 });
    if (proxy && this.protocol === https) {
      const startTls = this.agent.createConnection.bind(this.agent);
      this.agent.createConnection = (options, done) => {
        proxy.openTunnel(url, options.tunnelSignal)
          .then((socket) => done?.(null, startTls({ ...options, socket })))
          .catch(done);
      };
    }
  }

  /** Closes the idle connections now, and the others when their requests have ended. */
  retire() {
    this.agent.keepSocketAlive = () => false;
    for (const socket of Object.values(this.agent.freeSockets).flat()) socket.destroy();
  }
}

/** A queue's URL at one node. */
class Endpoint {
  #url;
  #address; // so that Node.js need not parse a URL for each request
  #proxy;
  #poolKey;

  /**
   * @param {string} url
   * @param {HttpProxy | null} proxy
   */
  constructor(url, proxy) {
    const trimmed = url.replace(/\/+$/, '');
    if (!QUEUE_URL.test(trimmed)) {
      throw new TypeError('the URL of a queue must be http[s]://HOST[:PORT]/v1.0/ACCOUNT/QUEUE');
    }
    this.#url = new URL(trimmed);
    const { hostname, port, pathname } = this.#url;
    this.#address = { hostname: hostname.replace(/^\[|\]$/g, ''), port, pathname };
    this.#proxy = proxy;
    this.#poolKey = JSON.stringify([this.#url.origin, proxy]);
    this.queueName = decodeURIComponent(trimmed.split('/').slice(-2).join('/'));
  }

  /**
   * Returns a response of any status, or throws a BurrowError with status 0.
   * @param {Request} request
   * @param {string | undefined} token
   * @param {Interrupter} interrupter
   * @returns {Promise<Response>}
   */
  async send(request, token, interrupter) {
    /** @type {Record<string, string>} */
    const headers = { 'Content-Type': 'application/json', ...request.headers };
    if (token) headers.Authorization = `Bearer ${token}`;
    const usesFetch = !this.#proxy && hasCustomFetch();
    try {
      if (usesFetch) return await this.#sendWithFetch({ ...request, headers }, interrupter);
      return await this.#sendWithPool({ ...request, headers }, interrupter);
    } catch (/** @type {any} */ error) {
      const cause = error.cause ?? error;
      const reason = interrupter.isInterrupted ? 'timed out' : cause.message || cause.code || error.message;
      if (!isConnectFailure(cause)) request.onDoubt?.();
      throw new BurrowError(0, {
        detail: `no response from ${this.#url.origin}: ${reason}${usesFetch ? '' : proxyNote(this.#proxy)}`,
        retryable: !/CERT|UNABLE_TO_VERIFY/.test(cause.code ?? ''),
      });
    }
  }

  /** Makes later requests use new connections. */
  discardConnections() {
    pools.get(this.#poolKey)?.retire();
    pools.delete(this.#poolKey);
  }

  /**
   * @param {Request} request
   * @param {Interrupter} interrupter
   */
  async #sendWithFetch({ method, path, body, headers }, { signal }) {
    const response = await fetch(this.#url.href + path, { method, body, headers, signal, redirect: 'manual' });
    /** @type {Response['headers']} */
    const fields = {};
    response.headers.forEach((value, name) => {
      fields[name] = value;
    });
    return parseResponse(response.status, fields, await response.text());
  }

  /**
   * @param {Request} request
   * @param {Interrupter} interrupter
   */
  async #sendWithPool(request, interrupter) {
    for (;;) { // each repetition discards an idle connection
      const outgoing = this.#begin(request, interrupter);
      try {
        interrupter.watch(outgoing);
        return await exchange(outgoing, request.body);
      } catch (/** @type {any} */ error) {
        const wasClosedWhileIdle = outgoing.reusedSocket && ['ECONNRESET', 'EPIPE'].includes(error.code);
        if (!wasClosedWhileIdle || interrupter.isInterrupted) throw error;
        request.onDoubt?.();
      } finally {
        interrupter.watch(null);
      }
    }
  }

  #pool() {
    let pool = pools.get(this.#poolKey);
    if (!pool || monotonic() >= pool.expiresAt) {
      pool?.retire();
      pool = new Pool(this.#url, this.#proxy);
      pools.set(this.#poolKey, pool);
    }
    return pool;
  }

  /**
   * @param {Request} request
   * @param {Interrupter} interrupter
   */
  #begin(request, interrupter) {
    const { protocol, agent } = this.#pool();
    const { method, path, headers } = request;
    if (!this.#proxy) {
      const { hostname, port, pathname } = this.#address;
      return protocol.request({ hostname, port, path: pathname + path, method, headers, agent });
    }
    const url = this.#url.href + path;
    if (protocol === https) return https.request(url, { method, headers, agent, tunnelSignal: interrupter.signal });
    const proxyHeaders = { ...headers, Host: this.#url.host, ...this.#proxy.headers };
    return http.request(`http://${this.#proxy.address}`, { path: url, method, headers: proxyHeaders, agent });
  }
}

/**
 * @param {import('#builtins').ClientRequest} outgoing
 * @param {Request['body']} body
 * @returns {Promise<Response>}
 */
async function exchange(outgoing, body) {
  let text = '';
  /** @type {import('#builtins').IncomingMessage} */
  const { statusCode, headers } = await new Promise((resolve, reject) => {
    outgoing.on('response', (incoming) => {
      incoming.setEncoding('utf8');
      incoming.on('data', (chunk) => { text += chunk; });
      incoming.on('end', () => resolve(incoming));
      incoming.on('error', reject);
    });
    outgoing.on('error', reject);
    outgoing.end(typeof body === 'string' ? Buffer.from(body) : body); // text would change the headers' encoding
  });
  return parseResponse(statusCode, headers, text);
}

/** @param {any} error */
function isConnectFailure(error) {
  const { syscall } = error.errors?.[0] ?? error; // a host with several addresses has an error for each
  return syscall === 'getaddrinfo' || syscall === 'connect';
}

/**
 * @param {number} status
 * @param {Response['headers']} headers
 * @param {string} text
 * @returns {Response}
 */
function parseResponse(status, headers, text) {
  const isJson = text && headers['content-type']?.includes('json');
  return { status, headers, document: isJson ? JSON.parse(text) : null };
}

module.exports = { Endpoint, Interrupter };
