// Finds out whether the application has changed what fetch() does, for example to add a client certificate.
//
// Node.js has no interface for this question. Whatever is not recognized counts as changed, so no setting is ignored.
'use strict';

const DISPATCHER = Symbol.for('undici.globalDispatcher.2');
const BUILT_IN_SOURCE = /internal\/deps\/undici/;

/**
 * @param {any} object
 * @param {string} name The description of a symbol.
 */
function privateField(object, name) {
  const symbol = Object.getOwnPropertySymbols(object).find(({ description }) => description === name);
  return symbol && object[symbol];
}

/**
 * The first use of fetch() installs an Agent without options.
 * @param {any} dispatcher
 */
function isDefault(dispatcher) {
  const { constructor } = dispatcher;
  if (constructor?.name !== 'Agent' || dispatcher.dispatch !== constructor.prototype.dispatch) return false;
  const options = privateField(dispatcher, 'options');
  if (!options || privateField(dispatcher, 'factory')?.name !== 'defaultFactory') return false;
  return Object.values(options).every((value) => value === undefined || value === Infinity);
}

function hasCustomFetch() {
  if (!globalThis.fetch) return false;
  if (!BUILT_IN_SOURCE.test(Function.prototype.toString.call(fetch))) return true;
  const dispatcher = Reflect.get(globalThis, DISPATCHER);
  return dispatcher !== undefined && !isDefault(dispatcher);
}

module.exports = { hasCustomFetch };
