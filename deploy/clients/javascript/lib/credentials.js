// The key that requests carry.
'use strict';

const { fs, path } = require('#builtins');
const { monotonic } = require('./time.js');

const REREAD_INTERVAL = 1;
// An imported secret can have more characters than a token, but a path must not pass for one.
const TOKEN_LINE = /^ *(token *= *)?(["']?)(brw_[\w.~+/=-]+|[\w.=-]+)\2 *(?:#.*)?$/gm;
const CREDENTIAL_START = /^(brw_|eyJ|gAAAA)/; // of a key, a JWT and a Fernet token
const KEY_START = /brw_[A-Za-z0-9]{16,}_/;

/** No key, a fixed key, or the key in a file that may be replaced at any time. */
class Credentials {
  #file;
  #token;
  #readAt = monotonic();

  /**
   * @param {string | undefined} key
   * @param {string | undefined} keyFile
   */
  constructor(key, keyFile) {
    if (key && keyFile) throw new TypeError('pass either `key` or `keyFile`, not both');
    if (keyFile && KEY_START.test(keyFile) && !fs.existsSync(keyFile)) {
      // The usual error would put the key into a log.
      throw Object.assign(new Error('`keyFile` must be a path; for the key itself, use `key`'), { code: 'ENOENT' });
    }
    this.#file = keyFile && path.resolve(keyFile);
    this.isReplaceable = Boolean(keyFile);
    this.#token = this.#file ? readToken(this.#file) : findToken(key ?? '', '`key`');
    if (key && !this.#token) {
      throw new TypeError('the key must be brw_ID_SECRET, or the text of a key file; for a path, use `keyFile`');
    }
  }

  token({ reread = false } = {}) {
    if (this.#file && (reread || monotonic() >= this.#readAt + REREAD_INTERVAL)) {
      this.#readAt = monotonic();
      try {
        this.#token = readToken(this.#file);
      } catch {
        // The file can be missing or empty while it is being replaced.
      }
    }
    return this.#token;
  }
}

/** @param {string} file */
function readToken(file) {
  const token = findToken(fs.readFileSync(file, 'utf8').trim(), file);
  if (token) return token;
  throw new TypeError(`${file} contains no key, or is not UTF-8; write one with \`burrow key create --out\``);
}

/**
 * Any other word, such as a title, counts only if no line is clearly a token.
 * @param {string} text
 * @param {string} source
 */
function findToken(text, source) {
  const lines = [...text.replace(/[^\S\r\n]/g, ' ').matchAll(TOKEN_LINE)];
  const clear = lines.filter(([, name, , value]) => name || CREDENTIAL_START.test(value));
  if (clear.length > 1) throw new TypeError(`${source} must contain exactly one key; remove the others`);
  return (clear[0] ?? lines[0])?.[3];
}

module.exports = { Credentials };
