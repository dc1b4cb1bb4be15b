// Turns a Message into an entry of a batch, or into a request of its own.
'use strict';

const { Buffer, util } = require('#builtins');
const { BurrowError } = require('./errors.js');
const { Message } = require('./messages.js');
const values = require('./values.js');

/**
 * @typedef {object} Entry
 * @property {number} position Among all messages of the call.
 * @property {string | undefined} group
 * @property {boolean} choosesPartition It has a group or an id.
 * @property {string} json
 * @property {string | undefined} fault Why the node will refuse it.
 */

// A node refuses this in place of any invalid metadata, which JSON may be unable to represent.
const INVALID_META = { '': null };
const LARGE_BODY_LENGTH = 64 << 10; // a longer body shares no request, so it needs no JSON around it
const MAX_META_BYTES = 4096;
const NOT_IN_HEADERS = /[\x00-\x1f\x7f]|^ | $/;

/**
 * The same message with the text or bytes that are stored, so that its body is encoded only once.
 * @param {Message} message
 */
function withEncodedBody(message) {
  const { body, options } = message;
  if (typeof body === 'string') return message;
  if (ArrayBuffer.isView(body)) return new Message(Buffer.from(body.buffer, body.byteOffset, body.byteLength), options);
  if (util.types.isArrayBuffer(body)) return new Message(Buffer.from(body), options);
  const json = values.toJson(body);
  if (json === undefined) throw new TypeError(`the body must be bytes, text or a JSON value, not ${typeof body}`);
  return new Message(json, { ...options, contentType: options.contentType ?? 'application/json' });
}

/** @param {Message} message From withEncodedBody(). */
function hasLargeBody({ body }) {
  return /** @type {string | Uint8Array} */ (body).length > LARGE_BODY_LENGTH;
}

/**
 * Whether a node reads all options from a path, parameters and headers as it would from an entry.
 * @param {Message} message
 */
function fitsRawRequest({ options }) {
  const { id, group, content_type: contentType, traceparent, priority = 0 } = encodeOptions(options);
  const meta = checkedMetadata(options);
  const headers = [...Object.values(meta), group, contentType, traceparent].filter((value) => value !== undefined);
  return [id, group].every((name) => name === undefined || (name.isWellFormed() && values.isPathSegment(name)))
    && headers.every(fitsHeader)
    && Buffer.byteLength(Object.entries(meta).flat().join('')) <= MAX_META_BYTES
    && Number.isInteger(priority);
}

/** @param {unknown} value */
function fitsHeader(value) {
  return typeof value === 'string' && value !== '' && value.isWellFormed() && !NOT_IN_HEADERS.test(value);
}

/**
 * An entry with invalid metadata is sent too, so that its batch has the same key once it is corrected.
 * @param {Message} message
 * @param {number} position
 * @returns {Entry}
 */
function batchEntry(message, position) {
  const { body, fields } = encode(message);
  let fault;
  try {
    if (hasMetadata(message.options)) fields.meta = checkedMetadata(message.options);
  } catch (/** @type {any} */ error) {
    fields.meta = INVALID_META;
    fault = error.detail ?? error.message;
  }
  const content = typeof body === 'string' ? { body } : { body_base64: body.toString('base64') };
  const choosesPartition = 'group' in fields || 'id' in fields;
  const json = values.toJson(Object.assign(fields, content));
  return { position, group: fields.group, choosesPartition, json, fault };
}

/**
 * Unlike batchEntry(), it throws the error for invalid metadata.
 * @param {Message} message
 */
function singleEntry(message) {
  if (hasMetadata(message.options)) checkedMetadata(message.options);
  return batchEntry(message, 0);
}

/**
 * @param {Entry[]} batch
 * @param {string} key
 */
function batchRequest(batch, key, isAtomic = false, query = '') {
  const body = `{"atomic":${isAtomic},"messages":[${batch.map((entry) => entry.json).join(',')}]}`;
  return { method: 'POST', path: `/~messages${query}`, body, headers: { 'Idempotency-Key': key } };
}

/**
 * A batch has no conditions, so this is a PUT.
 * @param {Message} message
 */
function putIfAbsent(message) {
  if (message.options.id == null) throw new TypeError('`ifAbsent` needs an `id`');
  const request = rawRequest(message);
  request.headers['If-None-Match'] = '*';
  return request;
}

/**
 * A request that has the message's body as its own, and its options as parameters and headers.
 * @param {Message} message
 * @param {string} [ifClaimed]
 */
function rawRequest(message, ifClaimed) {
  const { body, fields } = encode(message);
  const query = new URLSearchParams();
  for (const name of ['hide', 'at', 'ttl', 'priority']) {
    if (name in fields) query.set(name, fields[name]);
  }
  if (ifClaimed) query.set('if_claimed', ifClaimed);
  const defaultType = typeof body === 'string' ? 'text/plain; charset=utf-8' : 'application/octet-stream';
  /** @type {Record<string, string>} */
  const headers = { 'Content-Type': headerValue(fields.content_type ?? defaultType) };
  if (fields.group) headers['Burrow-Group'] = headerValue(fields.group);
  if (fields.traceparent) headers.traceparent = headerValue(fields.traceparent);
  const meta = checkedMetadata(message.options);
  for (const [name, value] of Object.entries(meta)) headers[`Burrow-Meta-${name}`] = headerValue(value);
  const [method, target] = fields.id === undefined ? ['POST', '~raw'] : ['PUT', values.pathSegment(fields.id, 'id')];
  // The caller may reuse its bytes while the request waits or is retried.
  return { method, path: `/${target}?${query}`, body: Buffer.from(body), headers };
}

/**
 * Returns the body, and the options that are set except `kind` and `meta`, under their names in the API.
 * @param {Message} message
 */
function encode(message) {
  const encoded = withEncodedBody(message);
  const body = /** @type {string | ReturnType<typeof Buffer.from>} */ (encoded.body);
  if (typeof body === 'string' && !body.isWellFormed()) {
    throw new TypeError('the body has a lone surrogate, which UTF-8 cannot represent');
  }
  return { body, fields: encodeOptions(encoded.options) };
}

/** @param {Message['options']} options */
function encodeOptions({ id, delay, at, ttl, group, priority, traceparent, contentType }) {
  /** @type {Record<string, any>} */
  const fields = {};
  if (id != null) fields.id = values.text(id, 'id');
  if (delay != null) fields.hide = Math.ceil(Math.max(values.seconds(delay, 'delay'), 0));
  if (at != null) fields.at = values.timestamp(at);
  // A ttl is rounded away from 0, which means that the message never expires.
  if (ttl != null) fields.ttl = values.seconds(ttl, 'ttl') > 0 ? Math.ceil(ttl) : Math.floor(ttl);
  if (group != null) fields.group = values.text(group, 'group');
  if (priority != null) fields.priority = priority;
  if (traceparent != null) fields.traceparent = traceparent;
  if (contentType != null) fields.content_type = contentType;
  return fields;
}

/** @param {Message['options']} options */
function hasMetadata({ meta, kind }) {
  return meta != null || kind != null;
}

/** @param {string} value */
function headerValue(value) {
  if (NOT_IN_HEADERS.test(value)) {
    throw new TypeError('with `ifAbsent`, an option cannot have control characters or surrounding spaces: '
      + util.inspect(value));
  }
  return Buffer.from(value).toString('latin1'); // so that Node.js writes UTF-8
}

/**
 * An invalid name throws the error that a node would respond with, because callers catch that one.
 * @param {Message['options']} options
 */
function checkedMetadata({ meta, kind }) {
  const converted = values.metadata(meta ?? {});
  if (kind != null) converted.kind = values.text(kind, 'kind');
  const name = Object.keys(converted).find(key => !/^[a-z0-9-]{1,64}$/.test(key));
  if (name === undefined) return converted;
  const suggestion = name.replace(/[^a-zA-Z0-9]+|(?<=[a-z])(?=[A-Z])/g, '-').toLowerCase().slice(0, 64) || 'name';
  const detail = 'a name in `meta` must have 1 to 64 lower-case letters, digits and hyphens; '
    + `write '${suggestion}' instead of '${name}'`;
  throw new BurrowError(400, { type: '/problems/invalid-parameter', detail });
}

module.exports = {
  batchEntry, batchRequest, checkedMetadata, fitsRawRequest, hasLargeBody, putIfAbsent, rawRequest, singleEntry,
  withEncodedBody,
};
