// Chooses the frames of an error that are stored with its job. A library such as an ORM can have dozens.
'use strict';

const { Buffer } = require('#builtins');

const DEFAULT_FRAME_LIMIT = 10;
const FRAME_LIMIT = 50;
const WORKER_FRAME = /runHandler \(.*[/\\]worker[/\\]handlers\.js:/;

/** V8 records only ten frames, which may all be a library's. A limit that the application has chosen stays. */
function recordMoreFrames() {
  if (Reflect.get(Error, 'stackTraceLimit') === DEFAULT_FRAME_LIMIT) Reflect.set(Error, 'stackTraceLimit', FRAME_LIMIT);
}

/**
 * The name of a frame's library, or null for the application.
 * @param {string} line
 */
function libraryOf(line) {
  if (/[ (]node:|\((<anonymous>|native|index \d+)\)$/.test(line)) return 'node';
  return /^.*[/\\]node_modules[/\\]((?:@[^/\\]+[/\\])?[^/\\]+)/.exec(line)?.[1] ?? null;
}

/**
 * One line for each, from the innermost to the handler. The innermost is always kept. The application's come next, then
 * those that call another package, because the application may be installed like a library, and then the rest.
 * @param {string} stack V8 puts the message before the frames.
 * @param {number} maxBytes
 */
function stackText(stack, maxBytes) {
  const lines = stack.split('\n').filter((line) => /^ +at /.test(line)).map((line) => line.trim());
  const workerIndex = lines.findIndex((line) => WORKER_FRAME.test(line));
  if (workerIndex > 0) lines.splice(workerIndex);
  const ranks = lines.map(libraryOf).map((library, index, libraries) => {
    if (!index || !library) return 0;
    return library === libraries[index - 1] ? 2 : 1;
  });
  const kept = new Set();
  let room = maxBytes + 1; // the last line has no line break
  for (const index of [...lines.keys()].sort((a, b) => ranks[a] - ranks[b])) {
    room -= Buffer.from(lines[index]).length + 1;
    if (kept.size && room < 0) break;
    kept.add(index);
  }
  return lines.filter((_, index) => kept.has(index)).join('\n');
}

module.exports = { recordMoreFrames, stackText };
