import { admin, again, ask, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { Chart, marksOf, Range, type Mark } from "../chart";
import { confirm, order, tell } from "../dialog";
import { h, Rows, say, tone } from "../dom";
import { brand, may } from "../me";
import { burrow, command, link, Part, type Place } from "../place";
import { age, count, many, rate, seconds, size, when } from "../text";
import { pause } from "./queues";
import { messages } from "./messages";
import { settings } from "./queue_settings";

type Rules = Pick<native.SettingsValues, "paused" | "max_claimed">;
/** Why a queue stands as it does; the first that fits. Only from what was read, so nothing flashes while it loads. */
export function why(s: native.Stats, set: Rules, sources: string[]): [string, string, string] {
  const { insert, claim, delete: done, expire, dead } = s.per_second,
    taken = Math.max(claim, done),
    net = insert - done - expire - dead;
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
      "Workers are claiming messages without acknowledging them.",
      `Claimed: ${rate(claim)}, deleted: ${rate(done)}. The rest become visible again when their claims expire.`,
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

const tabs: [string, string][] = [
  ["", "Queue"],
  ["messages", "Messages"],
  ["settings", "Settings"],
];

export function queue(at: Place) {
  const [, account, name, tab = ""] = at.path,
    path = queuePath(account, name),
    full = `${account}/${name}`;
  const state = <span class="state" />,
    take = (
      <button
        type="button"
        onClick={() => pause([{ account, queue: name }], say_pause()).then(tell, (e: Error) => tell(e.message))}
      >
        Pause takes
      </button>
    );
  let paused = false;
  const say_pause = () => !paused;
  const purge = (
    <button type="button" class="danger" onClick={() => purgeDialog(account, name)}>
      Purge…
    </button>
  );
  const head = (
    <div class="title">
      <h1>
        <a href={link(["queues"], { account })}>{account}</a>
        <i>/</i>
        {name}
      </h1>
      {state}
      <div class="actions">
        {may("insert") && (
          <button type="button" onClick={() => put(path, full)}>
            Send a message
          </button>
        )}
        {may("manage") && take}
        {may("take") && [may("manage") && <i class="apart" />, purge]}
      </div>
    </div>
  );
  const nav = (
    <nav class="tabs" aria-label="Queue pages">
      {tabs
        .filter(([id]) => id !== "settings" || may("manage"))
        .map(([id, text]) => (
          <a href={link(["queue", account, name, ...(id ? [id] : [])])} aria-current={id === tab ? "page" : false}>
            {text}
          </a>
        ))}
    </nav>
  );

  const author = <span class="soft" />,
    reason = (
      <p class="why">
        <b />
        <span />
        {author}
      </p>
    );
  /** Queues whose dead letters come here; nobody is missed who takes from it then. */
  const sources = async () =>
    (await ask<api.Queues>(admin("queues", { account, where: "dead", limit: 1000 }))).queues
      .filter(q => q.dead_letter_queue === name)
      .map(q => `${account}/${q.queue}`);
  /** The settings of a queue have no author; the audit log of the asked node may know who set them last. */
  const told = async () => {
    const {
      entries: [last],
    } = await ask<api.Audit>(admin("audit", { about: `/${path}/~settings`, limit: 1 }));
    say(
      author,
      last ? ` The settings were last changed by ${last.who.replace(/ \(.*?\)/, "")}, ${when(last.at)}.` : "",
    );
  };
  let from: string[] | undefined;
  at.keep(10, new Part(<i />), async () => {
    from = await sources();
  });
  /** Who may not read settings still sees in the list whether the queue is paused. */
  const rules = async (): Promise<Rules> =>
    may("manage")
      ? ask<native.SettingsValues>(`${path}/~settings`)
      : {
          max_claimed: 0,
          paused: (await ask<api.Queues>(admin("queues", { account, text: full, limit: 1000 }))).queues.find(
            q => q.queue === name,
          )?.paused ?? { insert: false, take: false },
        };
  const part = new Part(<div>{reason}</div>);
  at.keep(2, part, async () => {
    const [now, set] = await Promise.all([ask<native.Stats>(`${path}/~stats`), rules()]);
    const [kind, bold, more] = why(now, set, (from ??= await sources().catch(() => [])));
    say(reason.children[0], bold);
    say(reason.children[1], ` ${more}`);
    tone(reason, kind);
    if (set.paused.take !== paused) set.paused.take && !brand.accounts ? told().catch(() => {}) : say(author, "");
    paused = set.paused.take;
    say(take, paused ? "Resume takes" : "Pause takes");
    say(purge, `Purge ${many(now.visible + now.delayed + now.claimed, "message")}…`);
    figures.set(now);
  });
  const figures = new Figures();
  const body =
    tab === "messages"
      ? messages(at, account, name)
      : tab === "settings"
        ? settings(at, account, name)
        : overview(at, account, name, figures.root);
  return (
    <div>
      {head}
      {nav}
      {part.root}
      {body}
    </div>
  );
}

class Figures {
  private cells = Object.fromEntries(
    ["Visible", "Delayed", "Claimed", "Moving", "Waiting workers", "Oldest", "Size"].map(name => [name, <b>–</b>]),
  );
  root = (
    <div class="tiles small">
      {Object.entries(this.cells).map(([name, b]) => (
        <div class="tile">
          <span>{name}</span>
          {b}
        </div>
      ))}
    </div>
  );
  set(s: native.Stats) {
    const shown = [
      count(s.visible),
      count(s.delayed),
      count(s.claimed),
      count(s.moving),
      count(s.waiters),
      s.visible ? age(s.oldest_visible_age, true) : "–",
      size(s.bytes),
    ];
    Object.values(this.cells).forEach((b, i) => say(b, shown[i]));
  }
}

/** By key and address, as far as nodes remember. */
const holder = ({ who, client }: { who: string | null; client: string | null }) =>
  [who?.replace(/ \(.*/, ""), client].filter(Boolean).join(" at ");

function overview(at: Place, account: string, queue: string, figures: HTMLElement) {
  const range = new Range(at, () => read().catch(() => {}));
  const depth = new Chart(
    "Messages",
    [
      { name: "Visible", key: "visible", colour: "s1", show: count, whole: true },
      { name: "Claimed", key: "claimed", colour: "s2", show: count },
    ],
    at.end,
    range.mark,
  );
  const flow = new Chart(
    "Message rate",
    [
      { name: "Inserted", key: "insert", colour: "s1", show: rate },
      { name: "Taken", key: "claim", colour: "s2", show: rate },
      { name: "Dead", key: "dead", colour: "s3", show: rate },
    ],
    at.end,
    range.mark,
  );
  const old = new Chart(
    "Oldest message age",
    [{ name: "Oldest", key: "oldest", colour: "s1", show: n => age(n), whole: true }],
    at.end,
    range.mark,
  );
  const read = async () => {
    const data = range.cut(await ask<api.History>(admin("history", { account, queue, span: range.seconds })));
    for (const chart of [depth, flow, old]) chart.set(data, marks);
  };
  let marks: Mark[] = [];
  if (!brand.accounts)
    at.keep(10, new Part(<i />), async () => {
      marks = marksOf(await ask<api.Events>(admin("events", { limit: 50 })));
    });
  const charts = new Part(
    <div>
      {range.root}
      <div class="charts">
        {depth.root}
        {flow.root}
        {old.root}
      </div>
    </div>,
  );
  at.keep(5, charts, read);

  const tasks = new Rows<Task>(
    <ul class="tasks" />,
    t => t.task,
    t => {
      const bar = (<progress aria-label={`Progress of ${t.task}`} />) as HTMLProgressElement,
        text = <span />;
      const stop = (
        <button type="button" onClick={() => order(t.stop[0], t.stop[1], `Stopping ${t.task}`).then(again)}>
          Stop
        </button>
      );
      return {
        element: (
          <li>
            {bar}
            {text}
            {stop}
          </li>
        ),
        fill: now => {
          bar.max = Math.max(1, now.all);
          bar.value = now.done;
          say(text, now.text);
          stop.hidden = bar.hidden = now.state !== "running";
        },
      };
    },
  );
  const moves = (
    <section hidden={true}>
      <h2>Moves and purges</h2>
      {tasks.root}
    </section>
  );
  at.keep(3, new Part(<i />), async () => {
    const [redrives, purges] = await Promise.all([
      may("manage") ? ask<native.Tasks>(`${queuePath(account, queue)}/~tasks`) : [],
      may("take") ? ask<api.Purges>(admin("purge")) : { tasks: [] },
    ]);
    const all = [
      ...redrives.map(t => redriveTask(account, queue, t)),
      ...purges.tasks.filter(t => t.account === account && t.queue === queue).map(purgeTask),
    ];
    tasks.set(all.slice(0, 8));
    moves.hidden = !all.length;
  });
  const claims = new Rows<[number, api.Takers["claims"][0]]>(
    <ul class="events" />,
    ([i]) => String(i),
    () => {
      const ends = <time class="soft" />,
        text = <span />;
      return {
        element: (
          <li>
            {ends}
            {text}
          </li>
        ),
        fill: ([, c]) => {
          say(ends, when(c.first_ends));
          say(
            text,
            `${holder(c) || "A worker"} has claimed ${many(c.messages, "message")} ` +
              `for another ${age((Date.parse(c.first_ends) - Date.now()) / 1000, true)}`,
          );
        },
      };
    },
  );
  const takers = new Rows<api.Takers["takers"][0]>(
    <ul class="events" />,
    t => `${t.who} ${t.client}`,
    t => {
      const last = <time class="soft" />,
        text = <span />;
      return {
        element: (
          <li>
            {last}
            {text}
          </li>
        ),
        fill: now => {
          say(last, when(now.last));
          say(text, `${holder(t)}: ${many(now.messages, "message")} since ${when(now.since)}`);
        },
      };
    },
  );
  const title = <h2 />,
    held = (
      <section hidden={true}>
        {title}
        {claims.root}
      </section>
    ),
    took = (
      <section hidden={true}>
        <h2>Recent workers</h2>
        {takers.root}
        <p>{command(burrow("queue", "takers", `${account}/${queue}`))}</p>
      </section>
    ),
    both = (
      <div class="two" hidden={true}>
        {took}
        {held}
      </div>
    );
  at.keep(5, new Part(<i />), async () => {
    const now = await ask<api.Takers>(admin("takers", { account, queue })).catch(e => {
      if (e.status === 404) return { total: 0, complete: true, claims: [], takers: [] };
      throw e;
    });
    claims.set(now.claims.slice(0, 5).map((c, i) => [i, c]));
    say(
      title,
      `${now.complete ? "" : "At least "}${many(now.total, "active claim")}` +
        (now.total > 5 ? " (showing the next to expire)" : ""),
    );
    takers.set(now.takers.slice(0, 5));
    held.hidden = !now.total;
    took.hidden = !now.takers.length;
    both.hidden = held.hidden && took.hidden;
  });
  return (
    <div>
      {figures}
      {charts.root}
      {both}
      {moves}
      <p class="as soft">CLI equivalent: {command(burrow("queue", "show", `${account}/${queue}`))}</p>
    </div>
  );
}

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
    left(t),
  stop: [`${queuePath(account, queue)}/~tasks/${t.task}`, { method: "DELETE" }],
});
const purgeTask = (t: api.PurgeTask): Task => ({
  task: t.task,
  state: t.state,
  done: 0,
  all: 0,
  text:
    `${t.state === "running" ? "Deleting" : "Deleted"} messages older than ${age(t.older_than_s)}: ` +
    `${count(t.removed)}${t.state === "running" ? " so far" : ""}` +
    (t.state === "failed" ? "; stopped because the shard did not respond" : ""),
  stop: [admin("purge"), { method: "POST", body: { cancel: t.task } }],
});

function put(path: string, full: string) {
  const body = (<textarea rows={5} aria-label="Body" value={'{"hello": "world"}'} />) as HTMLTextAreaElement,
    type = (
      <select aria-label="Type">
        {["application/json", "text/plain; charset=utf-8"].map(t => (
          <option>{t}</option>
        ))}
      </select>
    ) as HTMLSelectElement;
  const delay = (<input type="text" value="0" aria-label="Delay" />) as HTMLInputElement;
  return confirm({
    title: `Send a message to ${full}`,
    button: "Send message",
    text: "Workers receive this message like any other.",
    form: (
      <div class="form">
        <label>Body{body}</label>
        <label>Type{type}</label>
        <label>Delay (such as 30, 5m or 2h){delay}</label>
      </div>
    ),
    line: () =>
      burrow(
        "queue",
        "put",
        full,
        body.value,
        "--type",
        type.value,
        ...(seconds(delay.value) ? ["--hide", String(seconds(delay.value))] : []),
      ),
    order: async () => {
      // Sent as a batch of one: ~messages would read a JSON body as a batch itself.
      await ask(`${path}/~messages`, {
        method: "POST",
        body: {
          atomic: true,
          messages: [{ body: body.value, content_type: type.value, hide: seconds(delay.value) ?? 0 }],
        },
      });
      again();
      return `Sent 1 message to ${full}`;
    },
  });
}

/** All, or what is older than a while: that goes in steps on the server, which first says how many. */
async function purgeDialog(account: string, queue: string) {
  const full = `${account}/${queue}`,
    older = (<input type="text" placeholder="2d" aria-label="Older than" onInput={() => look()} />) as HTMLInputElement;
  const said = <p>…</p>;
  const what = () => ({ account, queue, older_than_s: seconds(older.value) ?? 0 });
  const look = async () => {
    const wanted = older.value,
      found = await ask<api.PurgeBegun>(admin("purge"), { method: "POST", body: { ...what(), dry_run: true } });
    if (wanted !== older.value) return;
    const n = `${found.exact ? "" : "at least "}${many(found.messages!, "message")}`;
    say(
      said,
      (what().older_than_s
        ? `Delete ${n} older than ${age(what().older_than_s, true)} from ${full}.`
        : `Delete all messages from ${full} (${n}).`) +
        (found.claimed ? ` Workers have claimed ${count(found.claimed)} of them.` : "") +
        " This cannot be undone.",
    );
    const button = said.closest("form")?.querySelector(".danger");
    if (button) say(button, `Delete ${n}`);
  };
  setTimeout(() => look().catch((e: Error) => say(said, e.message)));
  await confirm({
    title: `Purge ${full}`,
    button: "Delete messages",
    danger: true,
    name: full,
    text: said,
    form: <label>Only messages older than (such as 1h or 2d; leave empty for all){older}</label>,
    line: () => burrow("queue", "purge", full, ...(older.value ? ["--older-than", older.value] : [])),
    order: async () => {
      const begun = await ask<api.PurgeBegun>(admin("purge"), { method: "POST", body: what() });
      again();
      return `Task ${begun.task!.task} is deleting ${many(begun.messages!, "message")} from ${full}`;
    },
  });
}
