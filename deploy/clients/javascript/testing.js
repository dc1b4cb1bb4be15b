// A node for the tests of an application. testing.d.ts documents the interface.
'use strict';

const { DevNode } = require('./lib/testing/dev_node.js');

module.exports = { DevNode };
