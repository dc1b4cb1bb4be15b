import { admin, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { age, count, many } from "../text";

export interface Task {
  task: string;
  state: string;
  done: number;
  all: number;
  text: string;
  stop: [string, { method: "POST" | "DELETE"; body?: unknown }];
}
const left = (t: native.Task) =>
  t.state === "running" && t.moved && t.remaining
    ? `; about ${age((t.remaining * (Date.now() - Date.parse(t.started))) / 1000 / t.moved)} left`
    : "";
export const redriveTask = (account: string, queue: string, t: native.Task): Task => ({
  task: t.task,
  state: t.state,
  done: t.moved + t.skipped,
  all: t.moved + t.skipped + t.remaining,
  text:
    (t.state === "running"
      ? `Moving: ${count(t.moved)} of ${many(t.moved + t.skipped + t.remaining, "message")}`
      : `${t.state === "done" ? "Moved" : `Move ${t.state} after`} ${many(t.moved, "message")}`) +
    (t.skipped ? `; ${count(t.skipped)} skipped (hidden, id in use at the destination, or no source queue)` : "") +
    (t.error ? `. ${t.error}` : "") +
    left(t),
  stop: [`${queuePath(account, queue)}/~tasks/${t.task}`, { method: "DELETE" }],
});
export const purgeTask = (t: api.PurgeTask): Task => ({
  task: t.task,
  state: t.state,
  done: t.remaining === undefined ? 0 : t.removed,
  all: t.remaining === undefined ? 0 : t.removed + t.remaining,
  text:
    `${t.state === "running" ? "Deleting" : "Deleted"} messages older than ${age(t.older_than_s)}: ` +
    `${count(t.removed)}${t.state === "running" ? " so far" : ""}` +
    (t.state === "cancelled" ? "; cancelled" : "") +
    (t.state === "failed" ? "; stopped because the shard did not respond" : ""),
  stop: [admin("purge"), { method: "POST", body: { cancel: t.task } }],
});
