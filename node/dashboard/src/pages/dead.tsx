// The Dead letters page: groups by source, reason and error, which can be redriven or deleted.
import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { h, Rows, say } from "../dom";
import { may } from "../me";
import { sourceName, topicName } from "../names";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { Table, type Column } from "../table";
import { age, count, many, when } from "../text";
import { deleteDialog, redriveDialog, type Selection } from "./bulk";
import { kindsText } from "./kinds";
import { preview } from "./messages";
import { name as queueName, split } from "./queues";
import { errorText, groupLink } from "./retry_errors";
import { redriveProgress } from "./tasks";

type Group = api.DeadLetters["groups"][0];
const route = (g: Group) => `${queueName(g)} from ${g.from ?? "no queue"}, ${g.reason ?? "sent directly"}`;
const key = (g: Group) => `${route(g)}, ${g.error_group ?? "other errors"}`;
const sizeOf = (groups: Group[]): number => groups.reduce((sum, g) => sum + g.count, 0);
const isPartial = (g: Group, view: api.DeadLetters): boolean =>
  view.partial.some(other => queueName(other) === queueName(g));
const messagesLink = (g: { account: string; queue: string }): string => link(["queue", g.account, g.queue, "messages"]);
const sourceText = ({ from }: Group): string =>
  !from ? "sent directly" : sourceName(from) === from ? from : `${topicName(sourceName(from))} (subscription)`;
/** Each queue whose tasks are shown costs requests. */
const queuesMax = 20;

const columns: Column<Group>[] = [
  { name: "Queue", text: true, part: 2.7, show: queueName, link: messagesLink },
  { name: "Source", text: true, part: 2, show: sourceText, wide: true },
  {
    name: "Reason",
    text: true,
    part: 2.1,
    show: g => (g.reason === "max_claims" ? "too many claims" : (g.reason ?? "–")),
  },
  { name: "Error", text: true, part: 4.5, show: errorText, link: g => groupLink(g.account, g.queue, g) },
  { name: "Kinds", text: true, part: 3, show: g => kindsText(g.kinds), optional: true },
  { name: "Count", show: g => count(g.count) },
  { name: "First", part: 1.7, show: g => when(g.first), wide: true },
  { name: "Last", part: 1.7, show: g => when(g.last), wide: true },
  { name: "Sample", text: true, part: 2, show: g => preview(g.sample), isExcerpt: true, wide: true },
];

/** The dialog collects the messages of the group, and touches no others. */
async function selectGroup(group: Group, view: api.DeadLetters): Promise<Selection> {
  const { account, queue, error_group } = group;
  if (error_group) return { account, queue, filter: { error_group } };
  const { groups } = await ask<api.DeadLetters>(admin("dead", { account, queue, ids: "true" }));
  const { ids = [], stamps } = groups.find(other => key(other) === key(group)) ?? {};
  return { account, queue, ids, stamps, isUnsorted: true, hasMore: isPartial(group, view) || ids.length < group.count };
}

/** One task of the server moves all dead letters with the group's source and reason, whatever their error. */
function selectSource(group: Group, view: api.DeadLetters): Selection {
  const { account, queue, from, reason } = group;
  const taskSize = sizeOf(view.groups.filter(other => route(other) === route(group)));
  return { account, queue, filter: { from: from!, reason: reason! }, taskSize, hasMore: isPartial(group, view) };
}

/** When the oldest dead letter of a queue expires, and how much of the queue the groups cover. */
function queueNote(name: string, view: api.DeadLetters): [string, string] {
  const expires = view.groups.find(g => queueName(g) === name)!.oldest_expires;
  const expiry = expires
    ? `expires in ${age((Date.parse(expires) - Date.now()) / 1000, true)}`
    : "does not expire here";
  const part = view.partial.find(other => queueName(other) === name);
  const coverage = part && ` The counts cover the newest ${count(part.looked_at)} of ${many(part.total, "message")}.`;
  return [name, `: The oldest ${expiry}.${coverage ?? ""}`];
}

const noteList = (): Rows<[string, string]> =>
  new Rows<[string, string]>(
    <section class="soft" />,
    ([name]) => name,
    ([name]) => {
      const text = <span />;
      return {
        element: <p>{[<a href={messagesLink(split(name))}>{name}</a>, text]}</p>,
        fill: ([, note]) => say(text, note),
      };
    },
  );

export function dead(at: Place): HTMLElement {
  let view: api.DeadLetters;
  const pick = may("take") ? updateBar : undefined,
    table = new Table<Group>("Dead letters", columns, { key, pick, whole: true }, at.end);
  const chosen = (): Group[] => view.groups.filter(g => table.chosen.has(key(g)));
  const redriven = new Set<string>(); // queues that may be empty now, but whose tasks are still of interest
  let queues: string[] = [];

  const act = (dialog: typeof redriveDialog) => async (): Promise<void> => {
    const groups = chosen();
    for (const group of groups) redriven.add(queueName(group));
    const selections: Selection[] = [];
    for (const group of groups) selections.push(await selectGroup(group, view));
    if (await dialog(`${many(groups.length, "group")} of dead letters`, selections)) table.clear();
  };
  async function redriveSource(): Promise<void> {
    const [group] = chosen();
    redriven.add(queueName(group));
    if (await redriveDialog(`all of ${route(group)}`, [selectSource(group, view)])) table.clear();
  }
  const sourceButton = h("button", { type: "button", onClick: redriveSource }, "Redrive all from this source…");
  const selected = <span />,
    total = <span class="soft" />,
    notes = noteList();
  const bar = (
    <div class="bar" hidden={true}>
      {selected}
      {may("manage") && h("button", { type: "button", class: "main", onClick: act(redriveDialog) }, "Redrive…")}
      {may("manage") && sourceButton}
      {h("button", { type: "button", class: "danger", onClick: act(deleteDialog) }, "Delete…")}
    </div>
  );
  function updateBar(): void {
    bar.hidden = !chosen().length;
    sourceButton.hidden = new Set(chosen().map(route)).size !== 1 || !chosen()[0].from;
    say(selected, `${many(chosen().length, "group")} selected`);
  }
  const hint = <p class="soft">Open a queue or an error to search its messages.</p>;
  const nothing = empty(
    "No dead letters. Rejected jobs appear here. To collect jobs that keep failing too, set a dead-letter rule.",
    "burrow queue settings demo/jobs dead_letter.queue=jobs-dead dead_letter.max_claims=5",
  );
  const part = new Part(<div>{[nothing, hint, bar, table.root, notes.root]}</div>);
  at.keep(5, part, async () => {
    view = await ask<api.DeadLetters>(admin("dead", { account: at.get("account") }));
    table.set(view.groups);
    updateBar();
    nothing.hidden = view.groups.length > 0 || !view.complete;
    hint.hidden = table.root.hidden = !view.groups.length;
    say(
      total,
      many(sizeOf(view.groups), "message") +
        (view.restricted ? " in the queues that this key covers" : "") +
        (view.complete ? "" : "; not all were examined") +
        (view.kinds_hidden ? "; kinds are hidden" : ""),
    );
    queues = [...new Set(view.groups.map(queueName))];
    notes.set(queues.map(name => queueNote(name, view)));
  });
  return (
    <div>
      <div class="title">
        <h1>Dead letters</h1>
        {total}
      </div>
      {redriveProgress(at, () => [...new Set([...redriven, ...queues])].slice(0, queuesMax).map(split))}
      {part.root}
      <p class="as soft">CLI equivalent: {command(burrow("queue", "dead"))}</p>
    </div>
  );
}
