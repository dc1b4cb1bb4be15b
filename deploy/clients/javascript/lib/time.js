// Time, in seconds.
'use strict';

const { timers } = require('#builtins');

const MAX_TIMER_MS = 2 ** 31 - 1;

function monotonic() {
  return performance.now() / 1000;
}

/** @param {number} seconds */
function sleep(seconds) {
  return timers.setTimeout(seconds * 1000);
}

/**
 * The time to wait after a failure that follows `failures` others.
 * @param {number} failures
 */
function backOff(failures) {
  return Math.min(0.1 * 2 ** failures, 10) * (0.5 + Math.random() / 2);
}

/**
 * The milliseconds for setTimeout(), which would fire at once beyond its limit of 24 days.
 * @param {number} seconds
 */
function timerDelay(seconds) {
  return Math.min(Math.max(seconds * 1000, 0), MAX_TIMER_MS);
}

module.exports = { backOff, monotonic, sleep, timerDelay };
