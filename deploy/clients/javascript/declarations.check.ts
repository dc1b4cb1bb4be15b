// Compiles only if the code provides what burrow.d.ts declares. Not part of the package.
import errors = require('./lib/errors.js');
import messages = require('./lib/messages.js');
import queue = require('./lib/queue.js');

export const implementation: typeof import('./burrow.js') = { ...errors, ...messages, ...queue };
