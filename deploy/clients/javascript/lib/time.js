// Time, in seconds.
'use strict';

const { net, process, timers, workerThreads } = require('#builtins');

const MAX_TIMER_MS = 2 ** 31 - 1;

function monotonic() {
  return performance.now() / 1000;
}

/** @param {number} seconds */
function sleep(seconds) {
  return timers.setTimeout(seconds * 1000);
}

/** Like monotonic(), but an application's tests do not fake it. */
function realTime() {
  return process.uptime();
}

/**
 * Like sleep(), but it also ends while a test fakes the timers. That does not affect the timeout of a socket.
 * @param {number} seconds
 */
async function realSleep(seconds) {
  if (seconds <= 0) return;
  const socket = new net.Socket();
  const { port1 } = new workerThreads.MessageChannel();
  port1.ref(); // keeps the process alive, which an unconnected socket does not
  const timeout = new Promise((resolve) => socket.setTimeout(Math.ceil(seconds * 1000), () => resolve(null)));
  await Promise.race([sleep(seconds), timeout]);
  socket.destroy();
  port1.close();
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

module.exports = { backOff, monotonic, realSleep, realTime, sleep, timerDelay };
