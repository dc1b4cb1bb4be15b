import { admin, ask, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { Chart, marksOf, Range, type Mark } from "../chart";
import { order, perform } from "../dialog";
import { h, say, type Child } from "../dom";
import { tiles } from "../fields";
import { sourceNotice } from "../forms/references";
import { brand, may } from "../me";
import { backlog, shortName, sourceName, topicName } from "../names";
import { burrow, command, link, Part, type Place } from "../place";
import { age, count, many, rate, size, when } from "../text";
import { runNowDialog } from "./bulk";
import { finished } from "./finished";
import { verdictList } from "./health";
import { heldGroups } from "./held_groups";
import { kindTable } from "./kinds";
import { deleteQueue } from "./lifecycle";
import { isGone, pause } from "./queues";
import { messages } from "./messages";
import { partitions } from "./queue_partitions";
import { settings } from "./queue_settings";
import { purgeDialog, put } from "./queue_dialogs";
import { queueFacts } from "./queue_facts";
import { retryErrors } from "./retry_errors";
import { schedules } from "./schedules";
import { subscriptions } from "./subscriptions";
import { purgeTask, redriveTask, taskList } from "./tasks";
import { topicOverview } from "./topic";
import { workerTable } from "./workers";

const tabs: [string, string][] = [
  ["", "Queue"],
  ["messages", "Messages"],
  ["finished", "Finished"],
  ["subscriptions", "Subscriptions"],
  ["schedules", "Schedules"],
  ["settings", "Settings"],
];

export function queue(at: Place, operator?: typeof import("../operator")) {
  const [, account, name, tab = ""] = at.path,
    path = queuePath(account, name),
    full = `${account}/${name}`;
  const state = <span class="state" />,
    take = (
      <button type="button" onClick={() => perform(() => pause([{ account, queue: name }], !paused))}>
        Pause takes
      </button>
    );
  let paused = false;
  const purge = (
    <button type="button" class="danger" onClick={() => purgeDialog(account, name)}>
      Purge…
    </button>
  );
  /** Celery's retries are not in back-off, so ~retry would leave them waiting. */
  async function retryJobs(): Promise<unknown> {
    const filter = { state: "retrying" };
    const list = await ask<api.Messages>(admin("messages", { account, queue: name, ...filter, limit: 20 }));
    const delayed = list.messages.filter(m => m.state === "delayed");
    // They are at the end of the queue, which one page may not reach.
    if (delayed.length ? delayed.some(m => m.republished) : list.next)
      return runNowDialog(`the retries of ${full}`, [{ account, queue: name, filter }]);
    return order(`${path}/~retry`, { method: "POST", body: {} }, "Retrying the jobs in back-off");
  }
  const retry = (
    <button type="button" hidden={true} onClick={retryJobs}>
      Retry now
    </button>
  );
  let isTopic = false,
    delivery: api.Queue | undefined; // set if this is the backlog of a subscription
  const title = <span>{name}</span>,
    send = <button type="button" onClick={() => put(path, full, isTopic)} />,
    remove = <button type="button" class="danger" onClick={() => deleteQueue(account, name)} />,
    neighbours = (
      <a class="button" href={link(["flow", account], { queue: name })}>
        Flow
      </a>
    );
  const actions = (
    <div class="actions" hidden={true}>
      {neighbours}
      {may("insert") && send}
      {may("manage") && [retry, take]}
      {may("take") && [may("manage") && <i class="apart" />, purge]}
      {may("manage") && remove}
    </div>
  );
  const head = (
    <div class="title">
      <h1>
        <a href={link(["queues"], { account })}>{account}</a>
        <i>/</i>
        {title}
      </h1>
      {state}
      {actions}
    </div>
  );
  const tabLinks = new Map(
    tabs
      .filter(([id]) => ["", "messages", "finished", "schedules"].includes(id) || may("manage"))
      .map(([id, text]) => [
        id,
        <a href={link(["queue", account, name, ...(id ? [id] : [])])} aria-current={id === tab ? "page" : false}>
          {text}
        </a>,
      ]),
  );
  const nav = (
    <nav class="tabs" aria-label="Queue pages">
      {[...tabLinks.values()]}
    </nav>
  );
  /** Offers only what applies to a queue, a topic or the backlog of a subscription. */
  const adapt = (now: native.Stats, exists: boolean) => {
    isTopic = !!now.topic;
    const storesNothing = isTopic && !backlog(now),
      unused = delivery ? ["subscriptions", "schedules"] : storesNothing ? ["messages", "subscriptions"] : [];
    if (isTopic || delivery) unused.push("finished");
    for (const [id, element] of tabLinks) element.hidden = id !== tab && unused.includes(id);
    say(tabLinks.get("")!, delivery ? "Backlog" : isTopic ? "Topic" : "Queue");
    say(title, delivery ? shortName(delivery) : isTopic ? topicName(name) : name);
    if (!delivery) say(state, !isTopic ? "" : topicName(name) === name ? "topic" : "SNS topic");
    else if (!state.firstChild)
      state.append(<a href={link(["queue", account, delivery.subscription!.source, "subscriptions"])}>subscription</a>);
    say(send, isTopic ? "Publish a message" : "Send a message");
    say(remove, isTopic ? "Delete topic…" : "Delete queue…");
    take.hidden = isTopic || !!delivery || !exists;
    purge.hidden = storesNothing || !exists;
    send.hidden = !!delivery;
    remove.hidden = neighbours.hidden = !!delivery || !exists;
    absence.hidden = exists;
    actions.hidden = false;
  };

  const absence = (
    <p class="why" data-tone="warn">
      <b>This queue does not exist.</b> It was deleted, or it is empty and has no settings. A message or a setting
      creates it.
    </p>
  );
  const author = <p class="soft" />,
    verdicts = verdictList(account, name),
    facts = queueFacts();
  /** The settings of a queue have no author, but the audit log may say who changed them last. */
  const told = async () => {
    const about = `"queue":${JSON.stringify(`${account}/${name}`)},"action"`,
      { entries } = await ask<api.Audit>(admin("audit", { about, limit: 20, all_nodes: "true" })),
      last = entries.find(e => e.event === "queue-settings" && e.outcome === "done" && e.facts.tenant === account);
    say(author, last ? `The settings were last changed by ${last.who.replace(/ \(.*?\)/, "")}, ${when(last.at)}.` : "");
  };
  const part = new Part(<div>{[absence, verdicts.root, author]}</div>);
  at.keep(2, part, async () => {
    const [now, detail, set] = await Promise.all([
      ask<native.Stats>(`${path}/~stats`),
      ask<api.QueueDetail>(admin("queue", { account, queue: name })),
      may("manage") ? ask<native.SettingsValues>(`${path}/~settings`) : undefined,
    ]);
    if (sourceName(name) !== name)
      delivery ??= (await ask<api.Queues>(admin("queues", { account, text: full, limit: 1 }))).queues.find(
        q => q.queue === name && q.subscription,
      );
    const exists = !isGone(detail, now);
    adapt(now, exists);
    verdicts.set(!exists || (detail.problems.length && !page) ? detail.problems : [detail.health]);
    if (set && set.paused.take !== paused)
      set.paused.take && !brand.accounts ? told().catch(() => {}) : say(author, "");
    paused = !!set?.paused.take;
    say(take, paused ? "Resume takes" : "Pause takes");
    say(purge, `Purge ${many(now.visible + now.delayed + now.claimed, "message")}…`);
    retry.hidden = now.delayed === (now.parts?.waiting ?? 0) || isTopic || !!delivery;
    if (page) return;
    if (!first) {
      first = isTopic
        ? topicOverview(at, account, name)
        : queueOverview(at, account, name, operator?.leader(at, account, name));
      body.append(first.root);
      if (!delivery) first.root.lastChild!.before(facts.root); // above the CLI equivalent
    }
    first.set(now);
    facts.set(detail, now);
  });
  // The first tab is created once it is known whether this is a topic.
  let first: ReturnType<typeof queueOverview> | undefined;
  const page = new Map(Object.entries({ messages, finished, subscriptions, schedules, settings })).get(tab);
  const body = page ? page(at, account, name) : <div />;
  return (
    <div>
      {head}
      {nav}
      {part.root}
      {["subscriptions", "schedules"].includes(tab) && sourceNotice(at)}
      {body}
    </div>
  );
}

function queueOverview(at: Place, account: string, name: string, leader?: HTMLElement) {
  const figures = tiles(["Visible", "Delayed", "Claimed", "Moving", "Waiting workers", "Oldest", "Size"]),
    errors = retryErrors(at, account, name),
    holds = heldGroups(account, name),
    byPartition = partitions(at);
  const set = (s: native.Stats) => {
    const counts = [s.visible, s.delayed, s.claimed, s.moving, s.waiters].map(count);
    figures.set(
      [...counts, s.visible ? age(s.oldest_visible_age, true) : "–", size(s.bytes)],
      [...counts.map(() => ""), s.oldest_ttl == null ? "" : `expires in ${age(s.oldest_ttl, true)}`],
    );
    errors.set(s);
    holds.set(s);
    byPartition.set(s);
  };
  const tables = [workerTable(at, account, name), kindTable(at, account, name), byPartition.root];
  const parts = [errors.root, holds.root, figures.root, ...tables, leader];
  return { root: overview(at, account, name, parts), set };
}

function overview(at: Place, account: string, queue: string, figures: Child[]) {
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
  const attempts = new Chart(
    "Attempts",
    [
      { name: "Finished", key: "finish", colour: "s2", show: rate },
      { name: "Failed", key: "fail", colour: "s3", show: rate },
    ],
    at.end,
    range.mark,
  );
  const old = new Chart(
    "Oldest message age",
    [{ name: "Oldest", key: "oldest", colour: "s1", show: n => age(n, true), unit: "seconds" }],
    at.end,
    range.mark,
  );
  const read = async () => {
    const data = range.cut(await ask<api.History>(admin("history", { account, queue, span: range.seconds })));
    for (const chart of [attempts, depth, flow, old]) chart.set(data, marks);
  };
  let marks: Mark[] = [];
  if (!brand.accounts)
    at.keep(10, new Part(<i />), async () => {
      marks = marksOf(await ask<api.Events>(admin("events", { limit: 50 })));
    });
  const charts = new Part(
    <div>
      {range.root}
      <div class="charts pairwise">
        {attempts.root}
        {depth.root}
        {flow.root}
        {old.root}
      </div>
    </div>,
  );
  at.keep(5, charts, read);

  const tasks = taskList();
  const moves = (
    <section hidden={true}>
      <h2>Latest moves and purges</h2>
      {tasks.root}
    </section>
  );
  at.keep(3, new Part(<i />), async () => {
    const [redrives, purges] = await Promise.all([
      may("manage") ? ask<native.Tasks>(`${queuePath(account, queue)}/~tasks`) : [],
      may("take") ? ask<api.Purges>(admin("purge", { account, queue })) : { tasks: [] },
    ]);
    const all = [
      ...redrives.map(t => redriveTask(account, queue, t)),
      ...purges.tasks.filter(t => t.account === account && t.queue === queue).map(purgeTask),
    ];
    tasks.set(all.slice(0, 8));
    moves.hidden = !all.length;
  });
  return (
    <div>
      {figures}
      {charts.root}
      {moves}
      <p class="as soft">CLI equivalent: {command(burrow("queue", "show", `${account}/${queue}`))}</p>
    </div>
  );
}
