// A worker on a client that is generated from /openapi.json. It must compile without a cast.
import createClient from 'openapi-fetch';
import type { components, paths } from './api.js';

declare const process: { argv: string[] };

const [baseUrl, account, queue, token] = process.argv.slice(2);
const client = createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${token}` } });
const path = { account, queue };

function dataOf<Data>(result: { data?: Data; error?: unknown }): Data {
  if (result.data === undefined) throw new Error(JSON.stringify(result.error));
  return result.data;
}

// @ts-expect-error
export const misspelt: components['schemas']['SettingsChange'] = { retry_dely: 1 };
export const filtered: components['schemas']['SubscriptionChange'] = { queue, filter: { region: ['north'] } };

const settings = dataOf(await client.PATCH('/v1.0/{account}/{queue}/~settings', {
  params: { path },
  body: { retry_delay: 7, groups: 'fair', rate: null, paused: { take: false }, labels: { old: null }, dead_letter: { queue: `${queue}-dead`, max_claims: 2 } },
}));
console.log('settings', settings.retry_delay.toFixed(), settings.dead_letter?.max_claims);
dataOf(await client.POST('/v1.0/{account}/{queue}/~messages', { params: { path }, body: { messages: [{ body: 'mail' }] } }));

let outcomes: components['schemas']['Outcome'][] = [];
do {
  const { messages = [] } = dataOf(await client.POST('/v1.0/{account}/{queue}/~settle', {
    params: { path, query: { take: true, hide: 30 } },
    body: { messages: outcomes },
  }));
  outcomes = [];
  for (const message of messages) {
    if (typeof message !== 'object' || !('receipt' in message) || !message.receipt) throw new Error('no receipt');
    console.log('job', message.body, message.claims);
    outcomes.push({ id: message.id, receipt: message.receipt, outcome: message.claims < 2 ? 'retry' : 'done', after: message.claims < 2 ? 0 : undefined });
  }
} while (outcomes.length);
