// The process of a test node. Its waits use AbortSignal.timeout(), which tools for fake time leave alone.
'use strict';

const { AbortSignal, fs, os, process, resolve, spawn } = require('./system.js');

const TIMEOUT_MS = 60_000;
const POLL_MS = 10;
const CONTAINER_ADVICE = 'start the container with `docker run --rm -e BURROW_DEV=true '
  + '-p 127.0.0.1:8080-8081:8080-8081 -p 127.0.0.1:9324:9324 burrow`, '
  + 'and set BURROW_TEST_ENDPOINT=http://127.0.0.1:8081';
// The shell becomes the node. Its child waits for the end of our pipe, which comes however this process dies, and then
// removes the directory $0 and stops the node's process group.
const GUARD_SCRIPT = 'exec 3<&0; (read -r _ <&3; rm -rf "$0"; kill 0) & exec "$@" 3<&- </dev/null';

/** @param {number} milliseconds */
function delay(milliseconds) {
  return new Promise((done) => AbortSignal.timeout(milliseconds).addEventListener('abort', done));
}

/** The client does not depend on the server's package, so a strict package manager shows it only to the application. */
function packagedProgram() {
  for (const options of [{ paths: [process.cwd()] }, undefined]) {
    try {
      return resolve('burrow-queue-server/burrow', options);
    } catch {
      // It is not installed there.
    }
  }
  return undefined;
}

function findProgram() {
  if (process.platform !== 'linux') throw new Error(`the server runs only on Linux; ${CONTAINER_ADVICE}`);
  const onPath = process.env.PATH?.split(':').map((directory) => `${directory}/burrow`);
  const program = packagedProgram() ?? onPath?.find((path) => fs.existsSync(path));
  if (!program) throw new Error('the server was not found; install burrow-queue-server, or put burrow on the PATH');
  return program;
}

class NodeProcess {
  #directory;
  #log;
  #child;
  #exited;

  /** @param {string[]} flags */
  constructor(flags) {
    const program = findProgram();
    this.#directory = fs.mkdtempSync(`${os.tmpdir()}/burrow-testing-`);
    const command = [program, 'serve', '--dev', '--ports-file', `${this.#directory}/ports.json`, ...flags];
    // The node would read the application's variables as its own settings.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('BURROW_')));
    const output = fs.openSync(`${this.#directory}/log`, 'w');
    // Node.js closes the pipe when the node exits, so the directory may be gone by the time that we read the log.
    this.#log = fs.openSync(`${this.#directory}/log`, 'r');
    this.#child = spawn('/bin/sh', ['-c', GUARD_SCRIPT, this.#directory, ...command],
      { stdio: ['pipe', output, output], env, detached: true });
    fs.closeSync(output);
    this.#exited = new Promise((done) => this.#child.on('exit', done).on('error', done));
  }

  /** Returns the node's addresses. From then on, the node does not keep this process alive. */
  async waitUntilReady() {
    const portsFile = `${this.#directory}/ports.json`;
    for (let waited = 0; !fs.existsSync(portsFile); waited += POLL_MS) {
      if (waited > TIMEOUT_MS || await this.#exitsWithin(POLL_MS)) {
        throw new Error(`the node did not start:\n${fs.readFileSync(this.#log, 'utf8').trim()}`);
      }
    }
    this.#child.unref();
    this.#child.stdin.unref();
    return JSON.parse(fs.readFileSync(portsFile, 'utf8'));
  }

  async stop() {
    this.#child.ref();
    this.#child.kill('SIGTERM');
    if (!await this.#exitsWithin(TIMEOUT_MS)) this.#child.kill('SIGKILL');
    await this.#exited;
    fs.closeSync(this.#log);
    fs.rmSync(this.#directory, { recursive: true, force: true });
  }

  /** @param {number} milliseconds */
  #exitsWithin(milliseconds) {
    return Promise.race([this.#exited.then(() => true), delay(milliseconds).then(() => false)]);
  }
}

module.exports = { NodeProcess, TIMEOUT_MS };
