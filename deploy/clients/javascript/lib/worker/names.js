// The name under which a node stores the claims of a worker. Python and `burrow work` follow the same rules.
'use strict';

const { crypto, os, process } = require('#builtins');

const MAX_NAME_LENGTH = 64;
const MAX_HOST_LENGTH = 48; // beside any process id, so that `HOST:*` covers all workers of a host
const TAIL_LENGTH = 16; // the names of a deployment's pods differ at the end
const DIGEST_LENGTH = 6;

/** @type {string | undefined} */
let defaultName;

/**
 * Returns null for no name.
 * @param {unknown} option A name, true for `HOST:PID:RANDOM`, or false.
 */
function chosenName(option) {
  if (option === false || option === '') return null;
  if (typeof option === 'string') return fitted(option, MAX_NAME_LENGTH);
  if (option !== true) throw new TypeError('`workerName` must be text, or false for no name');
  // A restarted container has the same host name and process id.
  defaultName ??= [fitted(hostName(), MAX_HOST_LENGTH), process.pid, crypto.randomUUID().slice(0, 4)].join(':');
  return defaultName;
}

function hostName() {
  try {
    return os.hostname().replaceAll(':', '_') || 'unknown';
  } catch { // a runtime's permissions can forbid the call
    return 'unknown';
  }
}

/**
 * A node would ignore any other name. A text that has to change gets a digest, so that it stays distinct.
 * @param {string} text
 * @param {number} limit
 */
function fitted(text, limit) {
  let plain = text.replace(/[^ -~]+|^ | $/g, '_');
  if (plain === text && text.length <= limit) return text;
  const room = limit - DIGEST_LENGTH - 1;
  if (plain.length > room) plain = `${plain.slice(0, room - TAIL_LENGTH - 1)}~${plain.slice(-TAIL_LENGTH)}`;
  return `${plain}~${crypto.hash('sha256', text).slice(0, DIGEST_LENGTH)}`;
}

module.exports = { chosenName };
