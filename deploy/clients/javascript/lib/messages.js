// A message as a sender describes it, as a queue stores it, and as a handler receives it.
'use strict';

const { Buffer } = require('#builtins');
const { checkOptions } = require('./values.js');

const MESSAGE_OPTIONS = ['id', 'delay', 'at', 'ttl', 'group', 'priority', 'kind', 'meta', 'traceparent', 'contentType'];

/** @type {TextDecoder | undefined} Created on first use, because some test environments lack the class. */
let decoder;

class Message {
  /**
   * @param {unknown} body
   * @param {import('../burrow.js').MessageOptions} [options]
   */
  constructor(body, options = {}) {
    this.body = body;
    this.options = options;
  }
}

/**
 * @param {unknown} item A body or a Message.
 * @param {import('../burrow.js').MessageOptions} defaults
 */
function withDefaults(item, defaults) {
  if (!(item instanceof Message)) return new Message(item, defaults);
  checkOptions(item.options ?? {}, MESSAGE_OPTIONS);
  return new Message(item.body, { ...defaults, ...item.options });
}

class ReceivedMessage {
  /** @param {Record<string, any>} message As a node returns it with `detail=full`. */
  constructor(message) {
    this.id = String(message.id);
    this.body = Buffer.from(message.body, message.body_encoding ?? 'utf8');
    this.contentType = String(message.content_type);
    this.group = message.group;
    this.meta = message.meta ?? {};
    this.traceparent = message.trace?.traceparent ?? null;
    this.lastError = message.last_error?.text ?? null;
  }

  get text() {
    decoder ??= new TextDecoder('utf-8', { fatal: true });
    return decoder.decode(this.body);
  }

  get json() {
    return JSON.parse(this.text);
  }
}

class StoredMessage extends ReceivedMessage {
  /** @param {Record<string, any>} message */
  constructor(message) {
    super(message);
    this.attempts = Number(message.claims);
    this.due = message.due ? new Date(message.due) : null;
    /** @type {'visible' | 'delayed' | 'claimed'} */
    this.state = message.hide ? 'claimed' : 'visible';
    if (this.due) this.state = 'delayed';
  }
}

class Job extends ReceivedMessage {
  #onProgress;
  #split;

  /**
   * @param {Record<string, any>} message
   * @param {AbortSignal} signal
   * @param {number} maxClaims 0 if the queue has no dead-letter rule.
   * @param {((value: unknown) => void) | null} onProgress
   * @param {import('./split.js').Split | null} split
   */
  constructor(message, signal, maxClaims = 0, queue = '', onProgress = null, split = null) {
    super(message);
    this.queue = queue;
    this.attempt = Number(message.claims);
    this.isLastAttempt = maxClaims > 0 && this.attempt >= maxClaims;
    this.signal = signal;
    this.lastProgress = message.progress ?? null;
    this.part = message.part ?? null;
    this.parts = message.parts ?? null;
    this.#onProgress = onProgress;
    this.#split = split;
  }

  /**
   * Null unless a worker has created this very object.
   * @param {unknown} job
   */
  static splitOf(job) {
    return job instanceof Job && #split in job ? job.#split : null;
  }

  /**
   * A method could not be destructured, and a function in a field could not be cloned for a worker thread.
   * @returns {(value: unknown) => void}
   */
  get progress() {
    return this.#onProgress ?? (() => {});
  }
}

module.exports = { Job, MESSAGE_OPTIONS, Message, StoredMessage, withDefaults };
