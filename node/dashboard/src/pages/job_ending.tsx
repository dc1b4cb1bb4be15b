// What became of a job that has left its queue, beside a list.
import { admin, ask, queuePath, type Refusal } from "../ask";
import type { admin as api, native } from "../api";
import { confirm } from "../dialog";
import { flat, h, type Child } from "../dom";
import { may } from "../me";
import { burrow, command } from "../place";
import { count, duration, full } from "../text";
import { button } from "./list_controls";
import { body } from "./message_body";
import { detailTitle, errorFact, factList, hiddenWhy, messageLink, textMax } from "./message_detail";

const stateTexts: Record<api.JobEnding["state"], string> = {
  done: "A worker has finished this job.",
  dead: "This job became a dead letter.",
  deleted: "This job was cancelled, deleted or moved away before a worker finished it.",
  expired: "This job expired before a worker finished it.",
  dropped: "This job was dropped to make room in a full queue.",
};
const omissionTexts: Record<string, string> = {
  too_large: "it was too large",
  invalid: "it was not valid JSON",
  quota: "the account was over its quota",
  low_disk: "a disk was nearly full",
};
export const endingStates = Object.keys(stateTexts);
export const omissionText = (reason: string): string => omissionTexts[reason] ?? reason;

const eraseDialog = (account: string, queue: string, id: string): Promise<boolean> =>
  confirm({
    title: `Erase ${id}`,
    button: "Erase job",
    danger: true,
    text:
      "This permanently erases the job's state, progress, last error and result. " +
      "Dead letters and backups keep their copies.",
    line: () => burrow("queue", "erase", `${account}/${queue}`, id),
    order: async () => {
      await ask(`${queuePath(account, queue)}/~jobs/${encodeURIComponent(id)}`, { method: "DELETE" });
      return `Erased ${id}`;
    },
  });

type StoredResult = api.Problem["task_result"] | null;

/** Celery and Django store a result as a message of another queue. If `stored` is undefined, it is looked up. */
async function taskResult(account: string, queue: string, job: api.JobEnding, stored?: StoredResult): Promise<Child[]> {
  if (stored === undefined)
    await ask(admin("why", { account, queue, id: job.id })).catch((error: Refusal) => {
      if (error.status !== 404) throw error;
      stored = error.problem.task_result as StoredResult;
    });
  if (!stored) return [];
  const place = { queue: stored.queue, id: job.task_id ?? job.id },
    path = `${queuePath(account, place.queue)}/${encodeURIComponent(place.id)}?detail=full`,
    result = await ask<native.MessageFull>(path);
  return [
    <p>
      <b>Result: {stored.state}</b>, in <a href={messageLink(account, place)}>{place.queue}</a>
    </p>,
    result.body.length <= textMax && body(result),
  ];
}

/** `caveat` is given if a later attempt of the task may still be queued. */
export function jobEnding(
  account: string,
  queue: string,
  job: api.JobEnding,
  close: () => void,
  stored?: StoredResult,
  caveat?: Child,
): HTMLElement {
  const { last_error: failure, dead_letter: letter, result_omitted: omission } = job;
  async function erase(): Promise<void> {
    if (await eraseDialog(account, queue, job.id)) close();
  }
  const result = <div />;
  if (job.kind && !job.result_json)
    taskResult(account, queue, job, stored)
      .catch((error: Refusal) => [<p>Whether it has a result is unknown. {error.text}</p>])
      .then(content => result.append(...flat(content)));
  return (
    <div>
      {detailTitle(job.kind ?? job.id, close)}
      {factList([
        ["Id", job.task_id ?? (job.kind && job.id)],
        ["Ran for", job.running_ms != null && duration(job.running_ms)],
        errorFact(failure),
      ])}
      <div class="why">
        <b>{`${caveat ? "An attempt ended" : "Ended"} as ${job.state}`}</b>
        {caveat || <p>{stateTexts[job.state]}</p>}
        {job.task_id && job.state === "done" && job.running_ms == null && (
          <p>It has no running time. Without task_acks_late, Celery reports a task as done when it starts.</p>
        )}
        {omission && <p>Its result was not stored: {omissionText(omission)}.</p>}
      </div>
      {job.content_hidden && <p>{hiddenWhy(account)}</p>}
      {job.result_json && [
        <b>Result</b>,
        <div class="body" tabIndex={0}>
          <pre>{job.result_json}</pre>
        </div>,
      ]}
      {result}
      {may("manage") && <div class="actions">{button("Erase…", erase, "danger")}</div>}
      {factList([
        ["Message id", job.task_id && job.id],
        ["Created", full(job.created)],
        ["Ended", full(job.ended)],
        ["Attempts", count(job.attempts)],
        ["Progress", job.progress_json],
        ["Dead letter", letter && `sent to ${letter.queue}, ${letter.reason}`],
      ])}
      {!job.content_hidden && command(burrow("queue", "job", `${account}/${queue}`, job.id))}
    </div>
  );
}
