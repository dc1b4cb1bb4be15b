// Reads the states and results of a job's parts, a page at a time.
'use strict';

const { BurrowError, Reject, Release } = require('./errors.js');
const { pathSegment } = require('./values.js');

/** @typedef {import('../burrow.js').Part} Part */

const PARTS_NOT_FOUND = '/problems/parts-not-found';
const LIVE_PART_DELAY = 5;

class PartReader {
  #transport;
  #path;

  /**
   * @param {import('./transport.js').Transport} transport
   * @param {import('../burrow.js').Parent} parent
   */
  constructor(transport, parent) {
    this.#transport = transport;
    this.#path = `/~parts/${pathSegment(keyOf(parent, transport.queueName), 'key')}`;
  }

  /** @param {string | undefined} state */
  async* parts(state) {
    if (state != null && !['live', 'done', 'failed'].includes(state)) {
      throw new TypeError("`state` must be 'live', 'done' or 'failed'");
    }
    for await (const page of this.#pages(state)) {
      for (const part of page.parts) yield parsePart(part);
    }
  }

  /** Every page has the counters of all parts, so a failure shows before the first result. */
  async* results() {
    try {
      for await (const page of this.#pages()) {
        if (page.live || page.total === null) throw new Release(LIVE_PART_DELAY, 'a part is running again');
        if (page.failed) throw await this.#outcomeOfFailure(page.failed, page.total);
        for (const part of page.parts) yield part.result ?? null;
      }
    } catch (error) {
      if (!(error instanceof BurrowError && error.type === PARTS_NOT_FOUND)) throw error;
      throw new Reject(`its parts in ${this.#transport.queueName} are gone`);
    }
  }

  /**
   * @param {number} failed
   * @param {number} total
   */
  async #outcomeOfFailure(failed, total) {
    const { value: first } = await this.parts('failed').next();
    if (!first) return new Release(LIVE_PART_DELAY, 'a part is running again');
    const state = first.resultOmitted ? `has no result (${first.resultOmitted})` : `is ${first.state}`;
    const error = first.lastError && !first.resultOmitted ? `: ${first.lastError}` : '';
    return new Reject(`${failed} of ${total} parts failed; part ${first.part} ${state}${error}`);
  }

  /** @param {string} [state] */
  async* #pages(state) {
    const query = new URLSearchParams(state ? { state } : {});
    for (;;) { // until the last page
      const { document } = await this.#transport.call({ method: 'GET', path: `${this.#path}?${query}` });
      yield document;
      if (document.next === null) return;
      query.set('cursor', document.next);
    }
  }
}

/**
 * @param {import('../burrow.js').Parent} parent
 * @param {string} queueName
 */
function keyOf(parent, queueName) {
  if (typeof parent === 'string') return parent;
  if (typeof parent?.id !== 'string') throw new TypeError('expected a job, its status or the key of its parts');
  const name = JSON.stringify(parent.id);
  if (!parent.parts) throw new TypeError(`the job ${name} has no \`parts\`; a handler gets them once all have ended`);
  if (parent.parts.queue !== queueName.split('/')[1]) {
    throw new TypeError(`the parts of ${name} are in the queue ${parent.parts.queue}, not in ${queueName}`);
  }
  return parent.parts.key;
}

/**
 * @param {Record<string, any>} part
 * @returns {Part}
 */
function parsePart(part) {
  return {
    part: part.part,
    id: part.id,
    state: part.state,
    result: part.result ?? null,
    resultOmitted: part.result_omitted ?? null,
    lastError: part.last_error?.text ?? null,
  };
}

module.exports = { PartReader };
