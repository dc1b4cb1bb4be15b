// The progress of redrives and purges.
import { admin, ask, queuePath, unlessMissing } from "../ask";
import type { admin as api, native } from "../api";
import { order } from "../dialog";
import { h, Rows, say } from "../dom";
import { may } from "../me";
import { Part, type Place } from "../place";
import { age, count, many, when } from "../text";

interface Task {
  task: string;
  state: string;
  done: number;
  all: number;
  text: string;
  finished: string | null;
  stop: [string, { method: "POST" | "DELETE"; body?: unknown }];
}
const left = (t: native.Task) =>
  t.state === "running" && t.moved && t.remaining
    ? `; about ${age((t.remaining * (Date.now() - Date.parse(t.started))) / 1000 / t.moved)} left`
    : "";
export const redriveTask = (account: string, queue: string, t: native.Task): Task => ({
  task: t.task,
  state: t.state,
  finished: t.finished,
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
  finished: t.finished,
  done: t.remaining === undefined ? 0 : t.removed,
  all: t.remaining === undefined ? 0 : t.removed + t.remaining,
  text:
    `${t.state === "running" ? "Deleting" : "Deleted"} messages older than ${age(t.older_than_s)}: ` +
    `${count(t.removed)}${t.state === "running" ? " so far" : ""}` +
    (t.state === "cancelled" ? "; cancelled" : "") +
    (t.state === "failed" ? "; stopped because the shard did not respond" : ""),
  stop: [admin("purge"), { method: "POST", body: { cancel: t.task } }],
});

export const taskList = (): Rows<Task> =>
  new Rows<Task>(
    <ul class="tasks" />,
    t => t.stop[0] + t.task,
    t => {
      const bar = (<progress aria-label={`Progress of ${t.task}`} />) as HTMLProgressElement,
        time = <time class="soft" />,
        text = <span />;
      const stop = (
        <button type="button" onClick={() => order(t.stop[0], t.stop[1], `Stopping ${t.task}`)}>
          Stop
        </button>
      );
      return {
        element: (
          <li>
            {bar}
            {time}
            {text}
            {stop}
          </li>
        ),
        fill: now => {
          bar.max = Math.max(1, now.all);
          bar.value = now.done;
          say(text, now.text);
          time.hidden = !now.finished;
          if (now.finished)
            say(time, `${when(now.finished)}, ${age((Date.now() - Date.parse(now.finished)) / 1000)} ago`);
          stop.hidden = bar.hidden = now.state !== "running";
        },
      };
    },
  );

const recentMs = 600_000;

/** The latest redrive of each queue, while it is running or recent. */
export function redriveProgress(at: Place, queues: () => { account: string; queue: string }[]): HTMLElement {
  const list = taskList();
  async function latest({ account, queue }: { account: string; queue: string }): Promise<Task[]> {
    const [task] = (await ask<native.Tasks>(`${queuePath(account, queue)}/~tasks`).catch(unlessMissing)) ?? [];
    if (!task || Date.now() - Date.parse(task.finished ?? "") > recentMs) return [];
    const row = redriveTask(account, queue, task);
    return [{ ...row, text: `${account}/${queue}: ${row.text}` }];
  }
  if (may("manage"))
    at.keep(2, new Part(<i />), async () => list.set((await Promise.all(queues().map(latest))).flat()));
  return list.root;
}
