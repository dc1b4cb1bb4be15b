// Queue, and work() for several queues. burrow.d.ts documents both.
'use strict';

const { Batcher, canShare } = require('./batching.js');
const { Credentials } = require('./credentials.js');
const { hasLargeBody, singleEntry, withEncodedBody } = require('./encoding.js');
const { BurrowError } = require('./errors.js');
const { MESSAGE_OPTIONS, StoredMessage, withDefaults } = require('./messages.js');
const { PartReader } = require('./part_reader.js');
const { sendParts } = require('./part_sender.js');
const { HttpProxy } = require('./proxy.js');
const { Results } = require('./results.js');
const { Sender } = require('./sending.js');
const { readStatus, readStatuses } = require('./status.js');
const { Transport } = require('./transport.js');
const { checkOptions, pathSegment, seconds, timestamp, toJson } = require('./values.js');
const { Viewer, Watches } = require('./watching.js');
const { checkHandler } = require('./worker/handlers.js');
const { Worker } = require('./worker/loop.js');
const { Options } = require('./worker/options.js');

/** @typedef {import('../burrow.js').Handler} Handler */
/** @typedef {import('../burrow.js').Name} Name */
/** @typedef {import('../burrow.js').SendOptions} SendOptions */
/** @typedef {import('../burrow.js').WorkOptions} WorkOptions */

const SEND_OPTIONS = [...MESSAGE_OPTIONS, 'ifAbsent', 'ifClaimed', 'idempotencyKey'];
const NOT_FOUND = ['/problems/message-not-found', '/problems/schedule-not-found'];

/** @type {WeakMap<object, Transport>} Gives work() the transport of a queue without making it public. */
const transports = new WeakMap();

class Queue {
  #transport;
  #sharesSends;
  #batcher;
  #results;
  #watches;

  /**
   * @param {string | string[]} url
   * @param {import('../burrow.js').QueueOptions} [options]
   */
  constructor(url, options = {}) {
    checkOptions(options, ['key', 'keyFile', 'deadline', 'proxy', 'log', 'shareSends']);
    this.#sharesSends = options.shareSends ?? true;
    if (typeof this.#sharesSends !== 'boolean') throw new TypeError('`shareSends` must be true or false');
    const credentials = new Credentials(options.key, options.keyFile);
    const deadline = seconds(Number(options.deadline ?? 60), 'deadline');
    const log = options.log ?? ((text) => console.warn('burrow: %s', text));
    const proxy = options.proxy ? new HttpProxy(options.proxy) : null;
    this.#transport = new Transport(url, credentials, deadline, proxy, log);
    this.#batcher = new Batcher(this.#transport);
    this.#results = new Results(this.#transport);
    this.#watches = new Watches(this.#results);
    transports.set(this, this.#transport);
  }

  /**
   * @param {unknown} body
   * @param {SendOptions} [options]
   */
  async send(body, options) {
    options ??= {};
    checkOptions(options, SEND_OPTIONS);
    const message = withEncodedBody(withDefaults(body, options));
    const isShared = this.#sharesSends && canShare(options) && !hasLargeBody(message);
    if (isShared) return this.#batcher.send(singleEntry(message));
    return this.#sender(options).sendOne(message, options.ifAbsent);
  }

  /**
   * @param {Iterable<unknown>} messages
   * @param {SendOptions} [options]
   */
  async sendMany(messages, options) {
    options ??= {};
    checkOptions(options, SEND_OPTIONS);
    if (typeof messages === 'string' || ArrayBuffer.isView(messages) || !messages?.[Symbol.iterator]) {
      throw new TypeError('sendMany() takes a list of messages; use send() for one');
    }
    if (options.ifAbsent) throw new TypeError('a batch cannot have `ifAbsent`; call send() for each message');
    if (options.id != null) {
      throw new TypeError('one `id` for a batch would keep only its last message; give each Message its own');
    }
    return this.#sender(options).sendAll(allWithDefaults(messages, options));
  }

  /**
   * It is not async, because a further promise would reject unhandled if the handler did not await it.
   * @param {import('../burrow.js').Job} job
   * @param {Iterable<unknown> | AsyncIterable<unknown>} bodies
   * @param {import('../burrow.js').PartOptions} [options]
   */
  sendParts(job, bodies, options) {
    this.#batcher.startBatches();
    return sendParts(this.#transport, job, bodies, options ?? {});
  }

  /** @param {import('../burrow.js').Parent} job */
  partResults(job) {
    return new PartReader(this.#transport, job).results();
  }

  /**
   * @param {import('../burrow.js').Parent} job
   * @param {import('../burrow.js').PartFilter} [filter]
   */
  parts(job, filter = {}) {
    checkOptions(filter, ['state']);
    return new PartReader(this.#transport, job).parts(filter.state);
  }

  /** @param {Name} id */
  async get(id) {
    const response = await this.#callIfFound('GET', `/${pathSegment(id, 'id')}?detail=full`);
    return response && new StoredMessage(response.document);
  }

  /** @param {Name} id */
  async status(id) {
    return readStatus((request) => this.#request(request), pathSegment(id, 'id'));
  }

  /** @param {Iterable<Name>} ids */
  async statuses(ids) {
    if (typeof ids === 'string' || !ids?.[Symbol.iterator]) {
      throw new TypeError('statuses() takes a list of ids; use status() for one');
    }
    const encodedIds = Array.from(ids, (id) => pathSegment(id, 'id'));
    const found = [];
    for await (const status of readStatuses((request) => this.#request(request), encodedIds)) found.push(status);
    return found;
  }

  /**
   * @param {Name} id
   * @param {import('../burrow.js').ResultOptions} [options]
   */
  async result(id, options = {}) {
    if (typeof options === 'number') throw new TypeError(`write result(id, { timeout: ${options} })`);
    checkOptions(options, ['timeout', 'signal']);
    this.#batcher.startBatches();
    return this.#results.wait(id, options.timeout ?? Infinity, options.signal);
  }

  /**
   * @param {Name} id
   * @param {import('../burrow.js').ResultOptions} [options]
   */
  watch(id, options = {}) {
    if (typeof options === 'number') throw new TypeError(`write watch(id, { timeout: ${options} })`);
    checkOptions(options, ['timeout', 'signal']);
    this.#batcher.startBatches();
    return this.#watches.follow(new Viewer(id, options.timeout ?? Infinity, options.signal));
  }

  /** @param {Name} id */
  async cancel(id) {
    return Boolean(await this.#callIfFound('DELETE', `/${pathSegment(id, 'id')}`));
  }

  /**
   * @param {Name} id
   * @param {{delay?: number, at?: Date | string}} due
   */
  async reschedule(id, due = {}) {
    checkOptions(due, ['delay', 'at']);
    if ((due.delay == null) === (due.at == null)) throw new TypeError('reschedule() needs either { delay } or { at }');
    // The API's relative form, `hide`, would change the claim of a running job.
    const at = timestamp(due.at ?? new Date(Date.now() + seconds(due.delay, 'delay') * 1000));
    return Boolean(await this.#callIfFound('POST', `/${pathSegment(id, 'id')}?at=${encodeURIComponent(at)}`));
  }

  /** @param {object} settings */
  async configure(settings) {
    return this.#call('PATCH', '/~settings', settings);
  }

  /**
   * @param {string} name
   * @param {object} definition
   */
  async schedule(name, definition) {
    return this.#call('PUT', `/~schedules/${pathSegment(name, 'name')}`, definition);
  }

  /** @param {string} name */
  async deleteSchedule(name) {
    return Boolean(await this.#callIfFound('DELETE', `/~schedules/${pathSegment(name, 'name')}`));
  }

  async stats() {
    return this.#call('GET', '/~stats');
  }

  /**
   * @param {Handler} handler
   * @param {WorkOptions} [options]
   */
  async work(handler, options) {
    await work([[this, handler]], options);
  }

  /** @param {SendOptions} options */
  #sender(options) {
    this.#batcher.startBatches();
    return new Sender(this.#transport, options);
  }

  /** @param {import('./connections.js').Request} request */
  #request(request) {
    this.#batcher.startBatches();
    return this.#transport.call(request);
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {object} [document]
   */
  async #call(method, path, document) {
    const response = await this.#request({ method, path, body: toJson(document) });
    return response.document;
  }

  /**
   * @param {string} method
   * @param {string} path
   */
  async #callIfFound(method, path) {
    try {
      return await this.#request({ method, path });
    } catch (error) {
      if (error instanceof BurrowError && NOT_FOUND.includes(error.type ?? '')) return null;
      throw error;
    }
  }
}

/**
 * @param {Iterable<readonly [object, Handler]>} handlers
 * @param {WorkOptions} [options]
 */
async function work(handlers, options = {}) {
  const usage = 'work() takes a Map or a list of pairs, such as [[mail, deliver], [images, resize]]';
  const sources = Array.from(handlers, (pair) => {
    const transport = transports.get(pair[0]);
    if (!transport) throw new TypeError(usage);
    return { transport, handler: checkHandler(pair[1]) };
  });
  if (!sources.length) throw new TypeError(usage);
  await new Worker(sources, new Options(options, sources[0].transport.log)).run();
}

/**
 * @param {Iterable<unknown>} items
 * @param {SendOptions} defaults
 */
function* allWithDefaults(items, defaults) {
  for (const item of items) yield withDefaults(item, defaults);
}

module.exports = { Queue, work };
