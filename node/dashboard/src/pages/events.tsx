import { admin, again, allPages, ask } from "../ask";
import type { admin as api } from "../api";
import { perform } from "../dialog";
import { h, Rows, say } from "../dom";
import { flag } from "../fields";
import { burrow, command, Part, type Place } from "../place";
import { Table } from "../table";
import { count, many, when } from "../text";

interface Entry {
  at: string;
  node: string;
  who: string;
  text: string;
  bad: boolean;
}
const order = (e: api.Audit["entries"][0]): Entry => ({
  at: e.at,
  node: e.node ?? "",
  who: e.who,
  bad: /^(refused|failed|unknown|[45]\d\d)$/.test(e.outcome),
  text: `${e.event}${Object.entries(e.facts)
    .map(([name, value]) => ` ${name === "method" || name === "path" ? value : `${name}=${value}`}`)
    .join("")}: ${e.outcome}`,
});

/** For the few latest events, on other pages. */
export const eventList = (): Rows<api.Events["events"][0]> =>
  new Rows(
    <ul class="events" />,
    e => e.at + e.text,
    e => ({
      element: (
        <li>
          <time class="soft">{when(e.at)}</time>
          <span>{e.text}</span>
        </li>
      ),
      fill: () => {},
    }),
  );

const shownMax = 200;
const unreadText = (nodes: string[]): string =>
  nodes.length ? `; the audit log of ${nodes.join(", ")} could not be read` : "";

async function exportAudit(): Promise<string> {
  const pages = await allPages<api.Audit>("audit", { limit: 1000, all_nodes: "true" }),
    entries = pages.flatMap(page => page.entries),
    missing = [...new Set(pages.flatMap(page => page.missing ?? []))],
    { truncated } = pages.at(-1)!;
  const href = URL.createObjectURL(new Blob([JSON.stringify({ entries, missing, truncated })]));
  h("a", { href, download: "burrow-audit.json" }).click();
  URL.revokeObjectURL(href);
  const cut = truncated ? "; older ones are only in the nodes' files" : "";
  return `Exported ${many(entries.length, "entry")}${cut}${unreadText(missing)}`;
}

/** What the cluster did and who ordered what, in one list: the cause often stands right below its consequence. */
export function events(at: Place) {
  const seen = <span class="soft" />,
    did = command(burrow("events")),
    line = command(burrow("audit", "--all-nodes"));
  const table = new Table<Entry>(
    "Events",
    [
      { name: "Time", text: true, part: 1.2, show: e => when(e.at) },
      { name: "Node", text: true, part: 0.7, show: e => e.node, wide: true },
      {
        name: "Initiator",
        text: true,
        part: 1.8,
        show: e => e.who || "cluster",
        tone: e => (e.who ? "" : "soft"),
        wide: true,
      },
      { name: "Event", text: true, part: 6, show: e => e.text, tone: e => (e.bad ? "warn" : "") },
    ],
    { key: e => e.at + e.node + e.text, whole: true },
    at.end,
  );
  const field = (
    <input
      type="search"
      placeholder="n2, shop/orders, purge"
      aria-label="Filter events"
      value={at.get("about")}
      onInput={() => {
        at.set("about", field.value);
        again();
      }}
    />
  ) as HTMLInputElement;
  const why = <p />,
    nothing = <div class="empty">{why}</div>;
  const part = new Part(
    <div class="log">
      {table.root}
      {nothing}
    </div>,
  );
  at.keep(5, part, async () => {
    const about = at.get("about"),
      happened = await ask<api.Events>(admin("events", { limit: shownMax, about })),
      ordered = await ask<api.Audit>(admin("audit", { limit: shownMax, about, all_nodes: "true" }));
    const all = [
      ...happened.events.map(e => ({ at: e.at, node: "", who: "", text: e.text, bad: false })),
      ...ordered.entries.map(order),
    ]
      .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
      .slice(0, shownMax);
    table.set(all);
    table.root.hidden = !all.length;
    nothing.hidden = all.length > 0;
    say(
      why,
      about ? "No events match this filter." : "No events yet. Cluster events and audit log entries appear here.",
    );
    const extent = all.length < shownMax ? many(all.length, "entry") : `The newest ${count(shownMax)} entries`;
    const cut = ordered.truncated ? "; older ones were not searched" : "";
    say(seen, extent + cut + unreadText(ordered.missing ?? []));
    did.to(burrow("events", ...flag("about", about)));
    line.to(burrow("audit", "--all-nodes", ...flag("about", about)));
  });
  return (
    <div>
      <div class="title">
        <h1>Events</h1>
        {seen}
      </div>
      <div class="filters">
        {field}
        <button type="button" onClick={() => perform(exportAudit)}>
          Export audit log
        </button>
      </div>
      {part.root}
      <p class="as soft">
        CLI equivalent: {did} {line}
      </p>
    </div>
  );
}
