import { admin, again, answer, ask, askWithinRate, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, perform } from "../dialog";
import { h, say } from "../dom";
import { purgeNote } from "../endings";
import { brand, may, me } from "../me";
import { backlog, fullName, hiddenSubscriptions, snsSuffix } from "../names";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { Table } from "../table";
import { age, count, growth, many, rate } from "../text";
import { causeOf, problemNotice } from "./health";
import { createQueue, createTopic } from "./lifecycle";
import { button } from "./list_controls";

const page = 100;
const faint = (n: number | null) => (n ? "" : "soft"); // so that the eye finds the others
const conditions: [string, keyof api.Queues["counts"], string][] = [
  ["", "all", "All"],
  ["problem", "problem", "Problems"],
  ["growing", "growing", "Growing"],
  ["old", "old", "Old"],
  ["idle", "idle", "No workers"],
  ["dead", "dead", "Dead letters"],
  ["paused", "paused", "Paused"],
  ["discarded", "discarded", "Discarded"],
  ["expiring", "expiring", "Expiring"],
  ["failing", "failing", "Failing"],
];
export const name = (q: { account: string; queue: string }) => `${q.account}/${q.queue}`;
export const split = (text: string) => ({
  account: text.slice(0, text.indexOf("/")),
  queue: text.slice(text.indexOf("/") + 1),
});

const withDeliveries = (q: api.Queue) => [q, ...(q.deliveries ?? [])];
function deliveryText({ deliveries }: api.Queue): string {
  if (!deliveries) return "";
  const waiting = deliveries.reduce((sum, d) => sum + backlog(d), 0);
  return count(deliveries.length) + (waiting ? ` (${count(waiting)} waiting)` : "");
}

const isUnknown = (q: api.Queue): boolean => q.health.severity === "ok" && hiddenSubscriptions(q) > 0;
const discardedTotal = (counts: api.Discarded): number => Object.values(counts).reduce((sum, n) => sum + n, 0);
const kindSuffix = (q: api.Queue): string =>
  !q.topic ? "" : q.queue.endsWith(snsSuffix) ? " (SNS topic)" : " (topic)";

/** A queue without settings can be in use although it stores nothing. */
export const isGone = (detail: api.QueueDetail, stats: native.Stats): boolean =>
  !detail.exists && !stats.waiters && !stats.polled;

export async function pause(queues: { account: string; queue: string }[], take: boolean) {
  const change = { method: "PATCH", body: { paused: { take } }, fields: { Prefer: "hold-pause" } } as const;
  for (const q of queues) await askWithinRate(`${queuePath(q.account, q.queue)}/~settings`, change);
  return (
    `${take ? "Paused" : "Resumed"} takes from ` +
    (queues.length === 1 ? name(queues[0]) : many(queues.length, "queue"))
  );
}

export function queues(at: Place) {
  const title = <h1>Queues</h1>,
    line = command(burrow("queue", "list", "--all")),
    seen = <span class="soft" />;
  const table = new Table<api.Queue>(
    "Queues",
    [
      {
        name: "Queue",
        sort: "name",
        text: true,
        part: 3,
        show: q => fullName(q) + kindSuffix(q),
        link: q => link(["queue", q.account, q.queue]),
      },
      {
        name: "Health",
        sort: "health",
        descending: true,
        text: true,
        part: 2,
        show: q => (isUnknown(q) ? "unknown" : q.health.label),
        title: q => (isUnknown(q) ? "Hidden subscriptions were not checked." : causeOf(q.health)),
        tone: q => (q.health.severity === "ok" ? "soft" : q.health.severity),
      },
      { name: "Visible", sort: "visible", show: q => count(q.visible), tone: q => faint(q.visible) },
      {
        name: "Oldest",
        sort: "oldest",
        show: q => age(q.oldest_visible_age),
        tone: q => faint(q.oldest_visible_age),
        wide: true,
      },
      { name: "Delayed", show: q => count(q.delayed), tone: q => faint(q.delayed), wide: true },
      { name: "Claimed", sort: "claimed", show: q => count(q.claimed), tone: q => faint(q.claimed), wide: true },
      {
        name: "Inserted",
        sort: "in",
        show: q => rate(q.per_second.insert),
        tone: q => faint(q.per_second.insert),
        wide: true,
      },
      {
        name: "Taken",
        sort: "taken",
        show: q => rate(q.per_second.claim),
        tone: q => faint(q.per_second.claim),
        wide: true,
      },
      { name: "Growth", sort: "growth", show: q => growth(q.growth), tone: q => faint(q.growth), wide: true },
      { name: "Dead", sort: "dead", show: q => count(q.dead), tone: q => faint(q.dead), wide: true },
      {
        name: "Discarded",
        sort: "discarded",
        part: 1.2,
        show: q => count(withDeliveries(q).reduce((sum, d) => sum + discardedTotal(d.discarded), 0)),
        tone: q => (withDeliveries(q).some(d => d.last_unexpected_discard) ? "" : "soft"),
        wide: true,
      },
      { name: "Subscriptions", part: 1.7, show: deliveryText, wide: true, optional: true },
    ],
    {
      key: name,
      whole: true,
      pick: may("take") ? () => chosen() : undefined,
      sort: {
        by: at.get("sort") || "name",
        down: (at.get("order") !== "up" && !!at.get("sort") && at.get("sort") !== "name") || at.get("order") === "down",
      },
      sorted: (by, down) => {
        at.set("sort", by);
        at.set("order", down ? "down" : "up");
        anew();
      },
      need: from => fetchMore(from),
    },
    at.end,
  );

  const chips = conditions.map(([where, , text]) => (
    <button
      type="button"
      aria-pressed={String(at.get("where") === where)}
      onClick={() => {
        at.set("where", where);
        chips.forEach((c, i) => c.setAttribute("aria-pressed", String(conditions[i][0] === where)));
        anew();
      }}
    >
      {text}
    </button>
  ));
  const counts = chips.map(chip => chip.appendChild(<b class="count" />));
  const field = (
    <input
      type="search"
      placeholder="account/queue"
      aria-label="Filter by account/queue"
      value={at.get("text")}
      onInput={() => {
        at.set("text", field.value);
        anew();
      }}
    />
  ) as HTMLInputElement;
  const account = at.get("account");
  const only = account && !brand.accounts && (
    <a class="chip" href={link(["queues"])} title="Show all accounts">
      Account {account} ×
    </a>
  );

  // ---- what is chosen
  const picks = <span />;
  const picked = () => [...table.chosen].map(split);
  const purge = async () => {
    const all = picked(),
      held = await Promise.all(all.map(q => ask<native.Stats>(`${queuePath(q.account, q.queue)}/~stats`)));
    const n = held.reduce((sum, s) => sum + s.visible + s.delayed + s.claimed, 0),
      claimed = held.reduce((sum, s) => sum + s.claimed, 0);
    const what = all.length === 1 ? name(all[0]) : many(all.length, "queue");
    const left = [...all]; // a retry continues with the queue that failed
    let deleted = 0;
    const done = await confirm({
      title: `Delete all messages in ${what}`,
      danger: true,
      button: `Delete ${many(n, "message")}`,
      name: all.length === 1 ? name(all[0]) : String(n),
      text:
        `Delete ${many(n, "message")} from ${all.slice(0, 5).map(name).join(", ")}` +
        (all.length > 5 ? " and other queues." : ".") +
        (claimed ? ` Workers have claimed ${count(claimed)} of them.` : "") +
        " This cannot be undone." +
        purgeNote(held),
      line: () =>
        all
          .slice(0, 5)
          .map(q => burrow("queue", "purge", name(q)))
          .join("\n"),
      order: async () => {
        for (; left.length; left.shift()) {
          const path = `${queuePath(left[0].account, left[0].queue)}?match_hidden=true&on_empty=200`;
          deleted += Number((await answer(path, { method: "DELETE", retry: "never" })).headers.get("Burrow-Count"));
        }
        return `Deleted ${many(deleted, "message")} from ${what}`;
      },
    });
    if (done) table.clear();
  };
  const set = (take: boolean) => () =>
    perform(async () => {
      const said = await pause(picked(), take);
      table.clear();
      return said;
    });
  const bar = (
    <div class="bar" hidden={true}>
      {picks}
      {may("manage") && [
        <button type="button" onClick={set(true)}>
          Pause takes
        </button>,
        <button type="button" onClick={set(false)}>
          Resume
        </button>,
        <i class="apart" />,
      ]}
      <button type="button" class="danger" onClick={purge}>
        Purge…
      </button>
      <button type="button" class="quiet" onClick={() => table.clear()}>
        Clear selection
      </button>
    </div>
  );
  const chosen = () => {
    bar.hidden = !table.chosen.size;
    say(picks, `${many(table.chosen.size, "queue")} selected`);
  };

  // ---- rows, a hundred at a time, as they come into sight
  let round = 0,
    rows: (api.Queue | undefined)[] = [],
    waiting = false;
  const nothing = empty("No queues match this filter."),
    first = empty(
      "There are no queues yet. Create one, or just send a message:",
      burrow("queue", "put", `${me.account || "demo"}/jobs`, "first message"),
    );
  const foldedText = <span />;
  const fold = button(
    "",
    () => {
      at.set("internal", at.get("internal") ? "" : "shown");
      anew();
    },
    "link",
  );
  const foldLine = <p class="soft folded">{[foldedText, fold]}</p>;
  const read = async (from: number) => {
    const mine = round,
      how = { account, text: at.get("text"), where: at.get("where"), sort: at.get("sort"), order: at.get("order") };
    const unattended = at.get("text") || at.get("internal") ? "" : "folded";
    const query = { ...how, unattended, deliveries: "nested", limit: page, after: from };
    const got = await ask<api.Queues>(admin("queues", query));
    if (mine !== round) return;
    foldLine.hidden = !!at.get("text") || !(got.folded || at.get("internal"));
    say(
      foldedText,
      got.folded ? `Not listed: ${many(got.folded, "healthy internal queue")} of Celery or Django. ` : "",
    );
    say(fold, got.folded ? "Show them" : "Hide the internal queues of Celery and Django");
    if (rows.length !== got.total) rows = Array.from({ length: got.total }, (_, i) => rows[i]);
    got.queues.forEach((q, i) => {
      rows[from + i] = q;
    });
    table.set(rows);
    counts.forEach((b, i) => say(b, count(got.counts[conditions[i][1]])));
    say(
      seen,
      `${got.complete ? "" : "At least "}${many(got.total, "queue")}, ` +
        `updated ${age((Date.now() - Date.parse(got.as_of)) / 1000)} ago`,
    );
    const isEmpty = !got.total && got.complete;
    nothing.hidden = !isEmpty || (!got.counts.all && !got.folded && !at.get("text") && !account);
    first.hidden = !isEmpty || !nothing.hidden;
    table.root.hidden = !got.total;
    line.to(
      burrow(
        "queue",
        "list",
        "--all",
        ...(account ? [account] : []),
        ...["text", "where", "sort"].flatMap(n =>
          at.get(n) && !(n === "sort" && at.get(n) === "name") ? [`--${n}`, at.get(n)] : [],
        ),
      ),
    );
  };
  const fetchMore = (from: number) => {
    if (waiting) return;
    waiting = true;
    read(Math.floor(from / page) * page)
      .catch(() => {})
      .finally(() => {
        waiting = false;
      });
  };
  const anew = () => {
    round++;
    again();
  };
  const part = new Part(
    <div>
      {nothing}
      {first}
      {table.root}
      {foldLine}
    </div>,
  );
  at.keep(3, part, async () => {
    for (const from of new Set(table.inSight.map(row => Math.floor(row / page) * page))) await read(from);
  });
  return (
    <div>
      <div class="title">
        {title}
        {seen}
        {may("manage") && (
          <div class="actions">
            <button type="button" onClick={() => createQueue(account)}>
              New queue…
            </button>
            <button type="button" onClick={() => createTopic(account)}>
              New topic…
            </button>
          </div>
        )}
      </div>
      {problemNotice(at, account)}
      <div class="filters">
        {field}
        {only}
        <div class="choice" role="group" aria-label="Filter by state">
          {chips}
        </div>
      </div>
      {bar}
      {part.root}
      <p class="as soft">CLI equivalent: {line}</p>
    </div>
  );
}
