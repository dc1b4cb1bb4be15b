// The Schedules tab of a queue.
import { answer, ask, queuePath, Refusal, sentText } from "../ask";
import type { native } from "../api";
import { confirm, order, perform } from "../dialog";
import { h, Rows, say, tone } from "../dom";
import { may } from "../me";
import { burrow, command, empty, Part, type Place } from "../place";
import { age, count, full, when } from "../text";

type Schedule = native.Schedule;
interface Owner {
  name: string; // ACCOUNT/QUEUE
  path: string; // of its list of schedules
}

const pathOf = (owner: Owner, s: Schedule) => `${owner.path}/${encodeURIComponent(s.name)}`;
export const isRefused = ({ last }: Schedule) => !!last && last.result !== "sent" && last.result !== "skipped";
const timingOf = (s: Schedule) =>
  (s.every === null ? `${s.cron} in ${s.time_zone}` : `every ${age(s.every, true)}`) +
  (s.overlap === "skip" ? " · skips overlaps" : "");

async function editSchedule(owner: Owner, existing?: string): Promise<void> {
  const editor = await import("./schedule_editor").catch(() => {
    throw new Refusal(0, "The editor could not be loaded. Reload the page.", "");
  });
  return editor.editSchedule(owner, existing);
}

const remove = (owner: Owner, s: Schedule) =>
  confirm({
    title: "Delete the schedule",
    button: "Delete schedule",
    danger: true,
    text: `This deletes the schedule ${s.name}. Messages that it has sent stay in the queue.`,
    line: () => burrow("schedule", "delete", owner.name, s.name),
    order: async () => {
      await ask(pathOf(owner, s), { method: "DELETE" });
      return `Deleted the schedule ${s.name}`;
    },
  });

function row(owner: Owner, first: Schedule, deleted: () => void) {
  let s = first;
  const [timing, wait, lastTime] = [0, 1, 2].map(() => <small />);
  const next = <span />,
    result = <span />,
    missed = <td data-label="Missed" />;
  const setPaused = (paused: boolean) =>
    order(
      pathOf(owner, s),
      { method: "PATCH", body: { paused }, fields: { Prefer: "hold-pause" } },
      `${paused ? "Paused" : "Resumed"} ${s.name}`,
    );
  const run = () =>
    perform(async () => {
      // Until an upgrade is finalized, a schedule has no ETag, and its run ignores a key.
      const path = pathOf(owner, s),
        retry = (await answer(path)).headers.has("etag") ? "with key" : "never";
      return sentText(await answer(`${path}/~run`, { method: "POST", retry }), `Sent the message of ${s.name}`);
    });
  const running = <button type="button" onClick={run} />;
  const toggle = <button type="button" onClick={() => setPaused(!s.paused)} />,
    deleting = <button type="button" class="danger" onClick={() => remove(owner, s).then(done => done && deleted())} />;
  const editing = <button type="button" onClick={() => editSchedule(owner, s.name)} />;
  const label = (element: HTMLElement, text: string) => {
    say(element, text);
    element.setAttribute("aria-label", `${text} (${s.name})`);
  };
  const element = (
    <tr>
      <td class="text">
        {s.name}
        {timing}
      </td>
      <td class="text" data-label="Next run">
        {next}
        {wait}
      </td>
      <td class="text" data-label="Last run">
        {result}
        {lastTime}
      </td>
      {missed}
      <td>{may("manage") && <div class="actions">{[running, toggle, editing, deleting]}</div>}</td>
    </tr>
  );
  const fill = (now: Schedule) => {
    s = now;
    say(timing, timingOf(s));
    say(next, s.paused ? "paused" : full(s.next[0] ?? null));
    tone(next, s.paused ? "warn" : "");
    say(wait, s.next.length ? `in ${age((Date.parse(s.next[0]) - Date.now()) / 1000)}` : "");
    say(result, s.last?.result ?? "–");
    tone(result, isRefused(s) ? "bad" : "");
    say(lastTime, s.last ? when(s.last.at) : "");
    say(missed, count(s.missed));
    label(running, "Run now");
    label(toggle, s.paused ? "Resume" : "Pause");
    label(editing, "Edit…");
    label(deleting, "Delete…");
  };
  return { element, fill };
}

export function schedules(at: Place, account: string, queue: string) {
  const owner = { name: `${account}/${queue}`, path: `${queuePath(account, queue)}/~schedules` };
  const heading = <h2 tabIndex={-1}>Schedules</h2>;
  const rows = new Rows<Schedule>(
    <tbody />,
    s => s.name,
    s => row(owner, s, () => heading.focus()),
  );
  const table = (
    <table class="records schedules" aria-label="Schedules">
      <thead>
        <tr>
          {["Schedule", "Next run", "Last run", "Missed", "Actions"].map((text, i) => (
            <th class={i < 3 ? "text" : ""} scope="col">
              {text}
            </th>
          ))}
        </tr>
      </thead>
      {rows.root}
    </table>
  );
  const none = empty(
    "This queue has no schedules. A schedule sends a message at recurring times.",
    burrow("schedule", "set", owner.name, "nightly", "--cron", "30 2 * * *", "report"),
  );
  const part = new Part(
    <div class="log">
      {table}
      {none}
    </div>,
  );
  at.keep(2, part, async () => {
    // Without their messages, all schedules of a queue fit on one page.
    const all = await ask<Schedule[]>(`${owner.path}?detail=attributes`);
    rows.set(all);
    table.hidden = !all.length;
    none.hidden = all.length > 0;
  });
  return (
    <div>
      <div class="title">
        {heading}
        {may("manage") && (
          <div class="actions">
            <button type="button" onClick={() => editSchedule(owner)}>
              New schedule…
            </button>
          </div>
        )}
      </div>
      {part.root}
      <p class="as soft">CLI equivalent: {command(burrow("schedule", "list", owner.name))}</p>
    </div>
  );
}
