// A client for the Burrow message queue. It sends messages and runs workers, using only what Node.js 26 provides.
// burrow.d.ts documents the public interface.
//
// The package is CommonJS so that `import` and `require` load the same copy. With two copies, a worker would not
// recognize the other's Retry.
'use strict';

const {
  BurrowError, DuplicateError, JobFailedError, Reject, Release, ResultError, ResultOmittedError, ResultTimeoutError,
  Retry, UnknownJobError,
} = require('./lib/errors.js');
const { Job, Message } = require('./lib/messages.js');
const { Queue, work } = require('./lib/queue.js');

module.exports = {
  BurrowError, DuplicateError, Job, JobFailedError, Message, Queue, Reject, Release, ResultError, ResultOmittedError,
  ResultTimeoutError, Retry, UnknownJobError, work,
};
