// The checked options of a worker, with their defaults.
'use strict';

const { MAX_BATCH_ENTRIES, MAX_HIDE, checkOptions, seconds } = require('../values.js');
const { chosenName } = require('./names.js');

class Options {
  /**
   * @param {import('../../burrow.js').WorkOptions} options
   * @param {import('../../burrow.js').Log} defaultLog
   */
  constructor(options, defaultLog) {
    checkOptions(options, ['concurrency', 'hide', 'grace', 'jobTimeout', 'exitWhenEmpty', 'signal', 'signals', 'log',
      'workerName']);
    const { concurrency = 1, hide = 30, grace = 25, exitWhenEmpty = false, signals = true } = options;
    this.concurrency = concurrency;
    this.hide = Math.ceil(seconds(hide, 'hide'));
    this.grace = seconds(Number(grace), 'grace');
    this.jobTimeout = seconds(options.jobTimeout ?? Infinity, 'jobTimeout');
    this.exitWhenEmpty = exitWhenEmpty;
    this.signal = options.signal;
    this.signals = signals;
    this.workerName = chosenName(options.workerName ?? true);
    this.log = options.log ?? defaultLog;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > MAX_BATCH_ENTRIES) {
      throw new TypeError(`\`concurrency\` must be a whole number from 1 to ${MAX_BATCH_ENTRIES}`);
    }
    if (hide < 1 || hide > MAX_HIDE) throw new TypeError(`\`hide\` must be from 1 to ${MAX_HIDE} seconds`);
    if (this.grace < 0) throw new TypeError('`grace` cannot be negative');
    if (this.jobTimeout <= 0) throw new TypeError('`jobTimeout` must be above 0; leave it out for no limit');
    if (typeof signals !== 'boolean') throw new TypeError('`signals` is true or false; an AbortSignal is `signal`');
  }
}

module.exports = { Options };
