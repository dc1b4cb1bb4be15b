import type { native } from "../api";
import { age, count, many, rate, when } from "../text";

export type Rules = Pick<native.SettingsValues, "paused" | "max_claimed">;
function topicState(s: native.Stats, set: Rules): [string, string, string] {
  const stranded = s.visible + s.delayed + s.claimed;
  if (stranded)
    return [
      "warn",
      `This topic holds ${many(stranded, "message")} from other queues.`,
      "Subscriptions do not get them. Redrive them to an ordinary queue.",
    ];
  return set.paused.insert ? ["warn", "Inserts are paused.", "Nothing can be published."] : ["", "", ""];
}

/** Why a queue stands as it does; the first that fits. Only from what was read, so nothing flashes while it loads. */
export function why(s: native.Stats, set: Rules, sources: string[]): [string, string, string] {
  const { insert, claim, delete: done, expire, retry, dead } = s.per_second,
    taken = Math.max(claim, done),
    net = insert - done - expire - dead;
  if (s.topic) return topicState(s, set);
  if (set.paused.take)
    return [
      "warn",
      "Takes are paused.",
      set.paused.insert
        ? "Inserts are also paused."
        : "Workers receive no messages until takes are resumed. Inserts are still accepted.",
    ];
  if (s.visible > 0 && !taken && sources.length)
    return [
      "warn",
      `This queue holds dead letters from ${sources.join(", ")}.`,
      "They remain here until they are moved back, taken or deleted.",
    ];
  if (s.visible > 0 && s.blocked === s.visible)
    return [
      "",
      "All visible messages are blocked by earlier messages in their groups.",
      `${many(s.claimed + s.delayed, "message")} must first be acknowledged or become visible.`,
    ];
  if (s.visible > 0 && s.rate_due)
    return [
      net >= 0.1 ? "warn" : "",
      "The queue's rate limits its workers.",
      `The next message is due ${when(s.rate_due)}.` + (net >= 0.1 ? ` The queue is growing by ${rate(net)}.` : ""),
    ];
  if (s.visible > 0 && !s.waiters && !taken)
    return [
      (s.oldest_visible_age ?? 0) < 60 ? "warn" : "bad",
      "This queue has no active workers.",
      "No worker is waiting, and no message was taken in the last minute." +
        (net >= 0.1 ? ` The queue is growing by ${rate(net)}.` : ""),
    ];
  if (set.max_claimed && s.claimed >= set.max_claimed)
    return [
      "bad",
      "Workers have reached the limit on claimed messages.",
      `max_claimed is ${count(set.max_claimed)}. Delivery continues when some claims end.`,
    ];
  if (set.paused.insert) return ["warn", "Inserts are paused.", "Workers can still take existing messages."];
  if (!s.visible && s.delayed)
    return ["", "All waiting messages are delayed.", `${many(s.delayed, "message")} will become visible later.`];
  if (s.moving)
    return [
      "warn",
      `Moving ${many(s.moving, "message")} to another queue.`,
      "If this persists, the destination queue's shard has no leader.",
    ];
  if (net >= 0.1 && claim >= 0.1 && done + dead < claim / 2)
    return [
      "warn",
      retry > done ? "Most jobs are failing." : "Workers are claiming messages without acknowledging them.",
      `Claimed: ${rate(claim)}, deleted: ${rate(done)}. ` +
        (retry > done ? `Retried: ${rate(retry)}.` : "The rest become visible again when their claims expire."),
    ];
  if (net >= 0.1)
    return ["warn", `The queue is growing by ${rate(net)}.`, `Inserted: ${rate(insert)}, taken: ${rate(taken)}.`];
  if (s.visible && net <= -0.1)
    return [
      "ok",
      `The queue will be empty in about ${age(s.visible / -net)}.`,
      `Inserted: ${rate(insert)}, taken: ${rate(taken)}.`,
    ];
  if (s.visible > taken * 600)
    return [
      "warn",
      "The backlog is not shrinking.",
      `At the current rate, a new message will wait ${age(s.visible / taken, true)}.`,
    ];
  return s.visible + s.claimed
    ? ["ok", "Workers are keeping up.", `Messages are taken as fast as they arrive: ${rate(insert)}.`]
    : [
        "ok",
        "The queue is empty.",
        s.waiters
          ? `${many(s.waiters, "worker")} ${s.waiters === 1 ? "is" : "are"} waiting for messages.`
          : "No workers are waiting for messages.",
      ];
}
