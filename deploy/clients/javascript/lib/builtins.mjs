// builtins.js, for bundlers.
export { Buffer } from 'node:buffer';
export { default as crypto } from 'node:crypto';
export { default as fs } from 'node:fs';
export { default as http } from 'node:http';
export { default as https } from 'node:https';
export { default as net } from 'node:net';
export { default as os } from 'node:os';
export { default as path } from 'node:path';
export { default as process } from 'node:process';
export { default as timers } from 'node:timers/promises';
export { default as util } from 'node:util';
export { default as workerThreads } from 'node:worker_threads';
