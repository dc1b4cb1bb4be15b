// Queues under the names that their users know. An SNS topic is stored as NAME:topic, and the backlog of a
// subscription as SOURCE@ID.
import { admin, ask } from "./ask";
import type { admin as api } from "./api";

export const snsSuffix = ":topic";
export const topicName = (stored: string) => stored.replace(/:topic$/, "");

export const sourceName = (stored: string): string => stored.replace(/@\w{26}$/, "");

export const targetName = (to: api.DeliveryTarget) =>
  to.queue ?? (to.webhook ? `webhook ${to.host ?? ""}`.trim() : "subscription");

export const shortName = (q: api.Queue) =>
  q.subscription
    ? `${topicName(q.subscription.source)} → ${targetName(q.subscription)}`
    : q.topic
      ? topicName(q.queue)
      : q.queue;
export const fullName = (q: api.Queue) => `${q.account}/${shortName(q)}`;

export const backlog = (q: { visible: number; delayed: number; claimed: number }) => q.visible + q.delayed + q.claimed;

/** The row of one queue, with its delivery queues. */
export async function listedQueue(account: string, queue: string): Promise<api.Queue | undefined> {
  const query = { account, text: `${account}/${queue}`, deliveries: "nested", limit: 1 }; // the exact name comes first
  return (await ask<api.Queues>(admin("queues", query))).queues.find(q => q.queue === queue);
}

/** Copies that were neither delivered nor moved to a dead-letter queue. */
export const lostCopies = ({ discarded }: api.Queue): number =>
  discarded.given_up + discarded.expired + discarded.dropped;

const pagesMax = 5;
/** The queues of an account, each with its delivery queues. `complete` is false if some are missing or out of date. */
export async function accountQueues(account: string) {
  const queues: api.Queue[] = [];
  for (let page = 1; ; page++) {
    const query = { account, deliveries: "nested", limit: 1000, after: queues.length };
    const response = await ask<api.Queues>(admin("queues", query));
    queues.push(...response.queues);
    if (!response.next || page === pagesMax) return { queues, complete: response.complete && !response.next };
  }
}

/** Those that the key's patterns do not cover. The node's verdict for this key leaves them out. */
export const hiddenSubscriptions = (row?: api.Queue): number =>
  (row?.subscriptions ?? 0) - (row?.deliveries?.length ?? 0);
