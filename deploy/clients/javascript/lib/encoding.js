// Turns a Message into an entry of a batch, or into a request of its own.
'use strict';

const { Buffer, util } = require('#builtins');
const { BurrowError } = require('./errors.js');
const values = require('./values.js');

/** @typedef {import('./messages.js').Message} Message */

/**
 * @typedef {object} Entry
 * @property {number} position Among all messages of the call.
 * @property {string | undefined} group
 * @property {boolean} choosesPartition It has a group or an id.
 * @property {string} json
 * @property {string | undefined} fault Why the node will refuse it.
 */

const MESSAGE_OPTIONS = ['id', 'delay', 'at', 'ttl', 'group', 'priority', 'kind', 'meta', 'traceparent', 'contentType'];
// A node refuses this in place of any invalid metadata, which JSON may be unable to represent.
const INVALID_META = { '': null };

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
 * A batch has no conditions, so this is a PUT, which takes its options as parameters and headers.
 * @param {Message} message
 */
function putIfAbsent(message) {
  const { body, fields } = encode(message);
  if (fields.id === undefined) throw new TypeError('`ifAbsent` needs an `id`');
  const query = new URLSearchParams();
  for (const name of ['hide', 'at', 'ttl', 'priority']) {
    if (name in fields) query.set(name, fields[name]);
  }
  const defaultType = typeof body === 'string' ? 'text/plain; charset=utf-8' : 'application/octet-stream';
  /** @type {Record<string, string>} */
  const headers = { 'If-None-Match': '*', 'Content-Type': headerValue(fields.content_type ?? defaultType) };
  if (fields.group) headers['Burrow-Group'] = headerValue(fields.group);
  if (fields.traceparent) headers.traceparent = headerValue(fields.traceparent);
  const meta = checkedMetadata(message.options);
  for (const [name, value] of Object.entries(meta)) headers[`Burrow-Meta-${name}`] = headerValue(value);
  return { method: 'PUT', path: `/${values.pathSegment(fields.id, 'id')}?${query}`, body, headers };
}

/**
 * Returns the body, and the options that are set except `kind` and `meta`, under their names in the API.
 * @param {Message} message
 */
function encode({ body, options }) {
  const fields = encodeOptions(options);
  if (ArrayBuffer.isView(body)) return { body: Buffer.from(body.buffer, body.byteOffset, body.byteLength), fields };
  if (util.types.isArrayBuffer(body)) return { body: Buffer.from(body), fields };
  if (typeof body === 'string') {
    if (!body.isWellFormed()) throw new TypeError('the body has a lone surrogate, which UTF-8 cannot represent');
    return { body, fields };
  }
  const json = values.toJson(body);
  if (json === undefined) throw new TypeError(`the body must be bytes, text or a JSON value, not ${typeof body}`);
  fields.content_type ??= 'application/json';
  return { body: json, fields };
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
  if (/[\x00-\x1f\x7f]|^ | $/.test(value)) {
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

module.exports = { MESSAGE_OPTIONS, batchEntry, batchRequest, checkedMetadata, putIfAbsent, singleEntry };
