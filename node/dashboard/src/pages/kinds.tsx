// A queue's jobs by kind. Each count leads to its list, where the jobs can be retried, moved or deleted.
import { admin, ask, type Refusal } from "../ask";
import type { admin as api } from "../api";
import { h, say } from "../dom";
import { me } from "../me";
import { burrow, command, link, Part, type Place } from "../place";
import { Table, type Column } from "../table";
import { age, count, duration, many, when } from "../text";

type Times = NonNullable<api.Kinds["finished"]>["kinds"][0];
type Row = api.KindCounts & { times?: Times };
type Phase = "waiting" | "delayed" | "running" | "retrying" | "dead";

export const kindsText = (kinds: api.CommonKinds = []): string =>
  kinds.map(one => `${one.kind} (${count(one.count)})`).join(", ");

const nameOf = (row: Row): string =>
  row.kind ?? (row.other_kinds ? `(${many(row.other_kinds, "other kind")})` : "(no kind)");

/** A kind that keeps up has finished jobs, but none in the queue. */
function rowsOf({ kinds, finished }: api.Kinds): Row[] {
  const rows: Row[] = kinds.map(row => ({ ...row }));
  for (const times of finished?.kinds ?? []) {
    const row = rows.find(other => other.kind === times.kind && !other.other_kinds);
    if (row) row.times = times;
    else
      rows.push({
        kind: times.kind,
        waiting: 0,
        delayed: 0,
        running: 0,
        retrying: 0,
        dead: 0,
        oldest_wait: null,
        times,
      });
  }
  return rows;
}

function periodText({ finished }: api.Kinds): string {
  if (!finished?.kinds.length) return "";
  const lacksTimes = finished.kinds.some(times => !times.timed);
  return (
    `Done, Median and Slowest cover the jobs that have finished since ${when(finished.since)}.` +
    (lacksTimes ? " Workers report these times; Celery's do so only with task_acks_late." : "")
  );
}

export function kindTable(at: Place, account: string, queue: string): HTMLElement {
  if (!me.bodies) return <p class="soft">Kinds of jobs are hidden by dashboard.bodies.</p>;
  let view: api.Kinds;
  /** No filter selects a row without a kind. Its list would have other jobs too, and offer to delete them. */
  const listLink = ({ kind }: Row, holder: string, filter: Record<string, string> = {}): string =>
    kind ? link(["queue", account, holder, "messages"], { kind, ...filter }) : "";
  const countColumn = (name: string, phase: Phase, linkOf: (row: Row) => string): Column<Row> => ({
    name,
    show: row => count(phase === "dead" && !view.dead_letters ? null : row[phase]),
    link: row => (row[phase] ? linkOf(row) : ""),
    tone: row => (row[phase] ? "" : "soft"),
  });
  const inState = (state: string) => (row: Row) => listLink(row, queue, { state });
  const deadLink = (row: Row): string => listLink(row, view.dead_letters!.queue, { from: queue });
  const isOnlyDead = (row: Row): boolean =>
    row.dead > 0 && row.waiting + row.delayed + row.running + row.retrying === 0;
  const kindLink = (row: Row): string => (isOnlyDead(row) ? deadLink(row) : listLink(row, queue));
  const timesColumn = (name: string, text: (times: Times) => string): Column<Row> => ({
    name,
    show: row => (row.times ? text(row.times) : ""),
    optional: true,
  });
  const doneLink = ({ kind, times }: Row): string =>
    kind && times ? link(["queue", account, queue, "finished"], { kind }) : "";
  const table = new Table<Row>(
    "Jobs by kind",
    [
      { name: "Kind", text: true, part: 3.5, show: nameOf, link: kindLink },
      countColumn("Waiting", "waiting", inState("waiting")),
      { ...countColumn("Deferred", "delayed", inState("deferred")), wide: true },
      { ...countColumn("Claimed", "running", inState("claimed")), wide: true },
      countColumn("Retrying", "retrying", inState("retrying")),
      countColumn("Dead", "dead", deadLink),
      {
        name: "Oldest wait",
        part: 1.3,
        show: row => (view.complete || row.oldest_wait === null ? "" : "≥ ") + age(row.oldest_wait, true),
        wide: true,
      },
      { ...timesColumn("Done", times => count(times.done)), link: doneLink, wide: true },
      timesColumn("Median", times => duration(times.median_ms)),
      { ...timesColumn("Slowest", times => duration(times.slowest_ms)), wide: true },
    ],
    { key: row => row.kind ?? `\n${nameOf(row)}`, whole: true },
    at.end,
  );
  const title = <h2 />;
  const advice = <p class="soft">To count all: {command(burrow("queue", "kinds", `${account}/${queue}`, "--all"))}</p>;
  const noKind = (
    <p class="soft">
      Jobs with no kind lack the metadata task, kind, type and schedule. If Celery sends them through SQS, the list of
      messages shows their names, and the argument headers.task=NAME selects them.
    </p>
  );
  const period = <p class="soft" />;
  const keepFinished = (
    <p class="soft">
      To see running times: {command(burrow("queue", "settings", `${account}/${queue}`, "keep_finished=1h"))}
    </p>
  );
  const root = (
    <div class="kinds" hidden={true}>
      {[title, table.root, period, noKind, advice, keepFinished]}
    </div>
  );
  at.keep(10, new Part(<i />), async () => {
    try {
      view = await ask<api.Kinds>(admin("kinds", { account, queue }));
    } catch (error) {
      root.hidden = false;
      say(title, `The kinds of jobs could not be read. ${(error as Refusal).message}`);
      table.root.hidden = noKind.hidden = advice.hidden = period.hidden = keepFinished.hidden = true;
      throw error;
    }
    const sum = (name: "looked_at" | "total"): string => count(view[name] + (view.dead_letters?.[name] ?? 0));
    say(title, `Jobs by kind${view.complete ? "" : `, of ${sum("looked_at")} examined, among ${sum("total")}`}`);
    const rows = rowsOf(view);
    table.set(rows);
    table.root.hidden = !rows.some(row => row.kind || row.times?.timed);
    say(period, periodText(view));
    period.hidden = table.root.hidden;
    keepFinished.hidden = table.root.hidden || view.finished?.keep_finished !== 0;
    advice.hidden = view.complete;
    noKind.hidden = view.kinds[0]?.kind !== null;
    root.hidden = !view.kinds.length && table.root.hidden;
  });
  return root;
}
