// What the client uses of Node.js. A bundle that is an ES module could not require() these modules.
'use strict';

module.exports = {
  Buffer: process.getBuiltinModule('node:buffer').Buffer,
  crypto: process.getBuiltinModule('node:crypto'),
  fs: process.getBuiltinModule('node:fs'),
  http: process.getBuiltinModule('node:http'),
  https: process.getBuiltinModule('node:https'),
  net: process.getBuiltinModule('node:net'),
  os: process.getBuiltinModule('node:os'),
  path: process.getBuiltinModule('node:path'),
  process,
  timers: process.getBuiltinModule('node:timers/promises'),
  util: process.getBuiltinModule('node:util'),
  workerThreads: process.getBuiltinModule('node:worker_threads'),
};
