// A test node that we start, or one that is already running.
'use strict';

const { Credentials } = require('../credentials.js');
const { NodeProcess, TIMEOUT_MS } = require('./node_process.js');
const { AbortSignal, http, process } = require('./system.js');

/** @typedef {Pick<import('../../testing.js').DevNode, 'urls' | 'env'>} Addresses */

/**
 * @param {string} url
 * @param {object} options
 * @returns {Promise<string>}
 */
function responseBody(url, options) {
  return new Promise((resolve, reject) => {
    const outgoing = http.request(url, { ...options, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) });
    outgoing.on('error', reject);
    outgoing.on('response', (response) => {
      let body = '';
      response.on('data', (chunk) => { body += chunk; });
      response.on('error', reject);
      response.on('end', () => resolve(body));
      if (response.statusCode >= 300) reject(new Error(`status ${response.statusCode}`));
    });
    outgoing.end();
  });
}

/**
 * @param {string} method
 * @param {string} endpoint
 * @param {string} route
 * @param {string} [keyFile]
 */
async function request(method, endpoint, route, keyFile) {
  const url = `${endpoint}/admin/v1/${route}`;
  try {
    const headers = keyFile ? { authorization: `Bearer ${new Credentials(undefined, keyFile).token()}` } : {};
    return JSON.parse(await responseBody(url, { method, headers }) || 'null');
  } catch (cause) {
    throw new Error(`${method} ${url} failed: ${cause}; this must be the admin listener of a running --dev node`,
      { cause });
  }
}

/** @param {string} address */
function portOf(address) {
  return address.slice(address.lastIndexOf(':') + 1);
}

/**
 * @param {string} endpoint
 * @param {boolean} needsDefinitions
 */
async function checkRunningNode(endpoint, needsDefinitions) {
  if (!/^http:\/\/[^/@]+:\d+$/.test(endpoint)) {
    throw new Error('the endpoint of a --dev node must have the form http://HOST:PORT');
  }
  /** @type {{ key: string, value: string }[]} */
  const config = await request('GET', endpoint, 'config');
  const settings = Object.fromEntries(config.map(({ key, value }) => [key, value]));
  if (settings.dev !== 'true') throw new Error(`the node at ${endpoint} was not started with --dev`);
  if (needsDefinitions && !settings.definitions) {
    throw new Error(`the node at ${endpoint} has no definitions; start it with BURROW_DEFINITIONS`);
  }
  if (!settings.admin.split(',').map(portOf).includes(portOf(endpoint))) {
    throw new Error(`the node at ${endpoint} listens on other ports; publish each under its own number`);
  }
}

/**
 * What the ports file of a running node would contain, with the host by which we reach it.
 * @param {string} endpoint
 * @returns {Promise<Addresses>}
 */
async function addressesOf(endpoint) {
  const { urls, region } = await request('GET', endpoint, 'endpoints');
  for (const name of Object.keys(urls)) urls[name] = endpoint.replace(/\d+$/, portOf(urls[name]));
  const env = {
    BURROW_ENDPOINT: endpoint,
    AWS_ENDPOINT_URL_SQS: urls.sqs,
    AWS_ENDPOINT_URL_SNS: urls.sqs,
    AWS_ENDPOINT_URL_STS: urls.sqs,
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
  };
  return { urls: { ...urls, admin: endpoint }, env };
}

class DevNode {
  #child;

  /**
   * @param {Addresses} addresses
   * @param {NodeProcess} [child]
   */
  constructor({ urls, env }, child) {
    this.url = `${urls.http}/v1.0/default`;
    this.urls = urls;
    this.env = env;
    this.#child = child;
  }

  /**
   * @param {import('../../testing.js').DevNodeOptions} options
   * @returns {Promise<import('../../testing.js').DevNode>}
   */
  static async start(options = {}) {
    if (typeof options !== 'object') throw new TypeError('the options must be an object, such as { definitions }');
    const { definitions, flags = [], endpoint = process.env.BURROW_TEST_ENDPOINT, ...others } = options;
    const [unknown] = Object.keys(others);
    if (unknown) throw new TypeError(`unknown option ${unknown}; the options are definitions, flags and endpoint`);
    if (endpoint) return DevNode.#attach(endpoint.replace(/\/$/, ''), Boolean(definitions));

    const child = new NodeProcess([...(definitions ? ['--definitions', definitions] : []), ...flags]);
    try {
      return new DevNode(await child.waitUntilReady(), child);
    } catch (error) {
      await child.stop();
      throw error;
    }
  }

  /**
   * @param {string} endpoint
   * @param {boolean} needsDefinitions
   */
  static async #attach(endpoint, needsDefinitions) {
    await checkRunningNode(endpoint, needsDefinitions);
    const node = new DevNode(await addressesOf(endpoint));
    await node.reset();
    return node;
  }

  async reset() {
    await request('POST', this.urls.admin, 'reset', this.env.BURROW_KEY_FILE);
  }

  async stop() {
    const child = this.#child;
    this.#child = undefined;
    await child?.stop();
  }
}

module.exports = { DevNode };
