// What the test node uses of Node.js. It is apart from `#builtins`, so that applications do not load or bundle it.
'use strict';

module.exports = {
  AbortSignal,
  fs: require('node:fs'),
  http: require('node:http'),
  os: require('node:os'),
  process: require('node:process'),
  resolve: require.resolve,
  spawn: require('node:child_process').spawn,
};
