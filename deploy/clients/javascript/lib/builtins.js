// What the client uses of Node.js. The other modules load it as `#builtins`, which package.json maps to
// builtins.mjs for bundlers: a bundle that is an ES module cannot require() the modules of Node.js.
'use strict';

module.exports = {
  Buffer: require('node:buffer').Buffer,
  crypto: require('node:crypto'),
  fs: require('node:fs'),
  http: require('node:http'),
  https: require('node:https'),
  net: require('node:net'),
  os: require('node:os'),
  path: require('node:path'),
  process: require('node:process'),
  timers: require('node:timers/promises'),
  util: require('node:util'),
  workerThreads: require('node:worker_threads'),
};
