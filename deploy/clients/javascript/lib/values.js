// Converts arguments to the forms that the HTTP API takes. A value that has no such form fails with the remedy.
'use strict';

const { crypto, util } = require('#builtins');

const MAX_HIDE = 14 * 24 * 3600;
const MAX_BATCH_ENTRIES = 100;

/**
 * @param {object} options
 * @param {string[]} known
 */
function checkOptions(options, known) {
  if (typeof options === 'string') throw new TypeError(`the options must be an object with ${known.join(', ')}`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new TypeError(`unknown option ${unknown}; expected one of ${known.join(', ')}`);
}

/**
 * @param {unknown} value
 * @param {string} argument
 */
function seconds(value, argument) {
  if (typeof value === 'number' && !Number.isNaN(value)) return value;
  throw new TypeError(`\`${argument}\` must be a number of seconds, not ${util.inspect(value)}`);
}

/** @param {any} value Text, a Date, or the time of a library that gives it a toJSON(). */
function timestamp(value) {
  const time = util.types.isDate(value) ? value.toISOString() : value.toJSON?.() ?? value;
  if (typeof time === 'string') return time;
  throw new TypeError(`\`at\` must be a Date or RFC 3339 text, not ${util.inspect(value)}; for seconds, use \`delay\``);
}

/**
 * @param {any} value
 * @param {string} argument
 */
function text(value, argument) {
  const plain = value?.toJSON?.() ?? value; // such as a Date, or a database's id
  if (['string', 'bigint', 'boolean'].includes(typeof plain) || Number.isFinite(plain)) return String(plain);
  throw new TypeError(`\`${argument}\` must be text or a number, not ${util.inspect(value)}`);
}

/** @param {string} name */
function isPathSegment(name) {
  return !['', '.', '..'].includes(name) && !name.startsWith('~') && !name.includes('/');
}

/**
 * Refuses the names that would address something else, such as `~settings`.
 * @param {unknown} value
 * @param {string} argument
 */
function pathSegment(value, argument) {
  const name = text(value, argument);
  if (!isPathSegment(name)) {
    throw new TypeError(`\`${argument}\` cannot be empty, "." or "..", start with "~" or contain "/": '${name}'`);
  }
  return encodeURIComponent(name);
}

/** @param {Record<string, unknown>} meta */
function metadata(meta) {
  if (kindOf(meta) !== 'Object') throw new TypeError(`\`meta\` must be a plain object, not of type ${kindOf(meta)}`);
  /** @type {Record<string, string>} */
  const converted = {};
  for (const [name, value] of Object.entries(meta)) {
    if (value === undefined) continue;
    converted[name] = text(value, `meta.${name}`);
  }
  return converted;
}

/**
 * JSON.stringify() alone would turn a Map, a Blob or a Promise into {}, and NaN into null.
 * @param {unknown} document
 */
function toJson(document) {
  return JSON.stringify(document, (_name, value) => {
    if (typeof value === 'number' && !Number.isFinite(value)) throw new TypeError(`JSON cannot represent ${value}`);
    if (typeof value === 'object' && !/^(Object|Array|Null|String|Number|Boolean)$/.test(kindOf(value))) {
      throw new TypeError(`JSON cannot represent a value of type ${kindOf(value)}; `
        + 'convert it to a plain object, an array or text');
    }
    return value;
  });
}

/** @param {unknown} value */
function kindOf(value) {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/** The time, and 80 random bits. A node stores keys in order, and writes neighbouring ones with less work. */
function newIdempotencyKey() {
  const uuid = crypto.randomUUID(); // faster than randomBytes(). Its first and last groups are wholly random
  return Date.now().toString(16).padStart(12, '0') + uuid.slice(0, 8) + uuid.slice(-12);
}

module.exports = {
  MAX_BATCH_ENTRIES, MAX_HIDE, checkOptions, isPathSegment, metadata, newIdempotencyKey, pathSegment, seconds, text,
  timestamp, toJson,
};
