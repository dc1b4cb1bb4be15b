// Time, in seconds.
'use strict';

const { net, process, timers, workerThreads } = require('#builtins');

const MAX_TIMER_MS = 2 ** 31 - 1;

const clock = { reading: NaN, readAt: 0, frozenFor: 0 };

/** An application's test can move this clock forward, but it runs on while the test has frozen it. */
function monotonic() {
  const reading = performance.now() / 1000;
  const readAt = realTime();
  if (reading === clock.reading) clock.frozenFor += readAt - clock.readAt;
  clock.reading = reading;
  clock.readAt = readAt;
  return reading + clock.frozenFor;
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
 * Like sleep(), but it also ends while a test fakes the timers.
 * @param {number} seconds
 * @param {(wake: () => void) => void} [onAsleep] Gets a function that ends the sleep early.
 */
async function realSleep(seconds, onAsleep) {
  if (seconds <= 0) return;
  const delay = Math.ceil(seconds * 1000);
  const { promise: woken, resolve: wake } = Promise.withResolvers();
  const timer = setTimeout(wake, delay);
  const isNative = '_idleTimeout' in Object(timer); // if Node.js renames this, sleeping only costs more
  const cancelBackup = isNative ? null : setSocketTimeout(wake, delay);
  onAsleep?.(wake);
  await woken;
  clearTimeout(timer);
  cancelBackup?.();
}

/**
 * Fake timers do not affect the timeout of a socket. Returns a function that cancels it and frees the socket.
 * @param {() => void} callback
 * @param {number} milliseconds
 */
function setSocketTimeout(callback, milliseconds) {
  const socket = new net.Socket();
  const { port1 } = new workerThreads.MessageChannel();
  port1.ref(); // keeps the process alive, which an unconnected socket does not
  socket.setTimeout(milliseconds, callback);
  return () => {
    socket.destroy();
    port1.close();
  };
}

/** Returns setImmediate(), or null if a test has faked or removed it. */
function findRealImmediate() {
  const { setImmediate, clearImmediate } = /** @type {any} */ (globalThis);
  const probe = setImmediate?.(() => {});
  clearImmediate?.(probe);
  return '_onImmediate' in Object(probe) ? setImmediate : null; // if Node.js renames this, a turn only takes longer
}

/** @type {((callback: (value: unknown) => void) => void) | null} */
let realImmediate = null;

/** Waits for the next turn of the event loop. That can outlast a call, so it leaves no fake timer behind. */
function nextTurn() {
  realImmediate ??= findRealImmediate();
  return new Promise((resolve) => {
    if (realImmediate) {
      realImmediate(resolve);
    } else {
      const cancel = setSocketTimeout(() => resolve(cancel()), 1);
    }
  });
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

module.exports = { backOff, monotonic, nextTurn, realSleep, realTime, sleep, timerDelay };
