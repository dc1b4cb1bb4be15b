// The Flow page of an account: a diagram or a table, of the whole account or of one queue's neighbours.
import { again, ask, queuePath } from "../ask";
import type { native } from "../api";
import { h, Rows, say, tone } from "../dom";
import { Diagram } from "../flow/diagram";
import { graphOf, neighbourhood, severity, type Arrow, type Graph, type Station } from "../flow/graph";
import { me } from "../me";
import { accountQueues, backlog, hiddenSubscriptions } from "../names";
import { burrow, empty, link, Part, type Place } from "../place";
import { Table } from "../table";
import { age, count, many, rate } from "../text";
import { isRefused } from "./schedules";

/** A larger account is shown one neighbourhood at a time. */
const stationsMax = 30,
  stuckMax = 6,
  scheduleReadsMax = 8;

/** Reads the schedules of a few queues per refresh, because each read counts towards the account's request rate. */
class ScheduleCache {
  private known = new Map<string, { at: number; items: native.Schedules }>();
  constructor(private account: string) {}

  async refresh(whole: Graph, shown: Graph) {
    const readAt = (station: Station) => this.known.get(station.id)?.at ?? 0,
      rest = [...whole.stations].sort((a, b) => readAt(a) - readAt(b));
    const due = [...new Set([...shown.stations, ...rest])].filter(
      s => s.kind === "schedule" && readAt(s) < Date.now() - 15e3,
    );
    for (const { id, page } of due.slice(0, scheduleReadsMax)) {
      const items = await ask<native.Schedules>(`${queuePath(this.account, page[0])}/~schedules?detail=attributes`);
      this.known.set(id, { at: Date.now(), items });
    }
  }

  describe(station: Station) {
    const items = this.known.get(station.id)?.items;
    if (!items?.length) return;
    const next = Math.min(...items.flatMap(s => s.next.map(Date.parse)).filter(at => at > Date.now()));
    if (items.length === 1) station.name = items[0].name;
    station.detail = next < Infinity ? `next run in ${age((next - Date.now()) / 1000, true)}` : "";
    if (items.some(s => !s.paused && isRefused(s))) station.problem = { text: "refused", tone: "bad" };
    else if (items.some(s => s.paused)) station.problem = { text: "paused", tone: "warn" };
  }
}

/** A verdict that only repeats that of a subscription belongs to its arrow, and not to the source's other paths. */
const ownProblem = ({ row, problem }: Station): Station["problem"] =>
  row?.deliveries && row.health.state.startsWith("subscription_") ? undefined : problem;

/** The arrows, and a row for the workers of each queue and for the subscriptions of a topic that have no arrow. */
function tableRows({ stations, arrows }: Graph): Arrow[] {
  const ends = stations.flatMap((from): Arrow[] => {
    const { row } = from;
    if (!row) return [];
    const end = { id: from.id, from, kind: "workers", problem: ownProblem(from) } as const,
      hidden = hiddenSubscriptions(row);
    if (!row.topic)
      return [{ ...end, to: { ...from, name: "(workers)" }, rate: row.per_second.delete, waiting: backlog(row) }];
    if (hidden) return [{ ...end, to: { ...from, name: `(${many(hidden, "hidden subscription")})` } }];
    return row.deliveries ? [] : [{ ...end, to: { ...from, name: "(no subscriptions)" } }];
  });
  const hasOwnRow = new Set(ends.map(end => end.from));
  const paths = arrows.map(arrow =>
    arrow.problem || hasOwnRow.has(arrow.from) || arrow.kind === "dead letters"
      ? arrow
      : { ...arrow, problem: ownProblem(arrow.from) },
  );
  return [...paths, ...ends].sort((a, b) => severity(b) - severity(a) || a.from.id.localeCompare(b.from.id));
}

const flowTable = (at: Place, pageOf: (station: Station) => string) =>
  new Table<Arrow>(
    "Flow",
    [
      { name: "From", text: true, part: 2, show: a => a.from.name, link: a => pageOf(a.from) },
      { name: "To", text: true, part: 2, show: a => a.to.name, link: a => pageOf(a.to) },
      { name: "Through", text: true, part: 2, wide: true, show: a => (a.kind === "workers" ? "" : a.kind) },
      { name: "Rate", show: a => rate(a.rate) },
      { name: "Backlog", wide: true, show: a => count(a.waiting) },
      { name: "Problem", text: true, part: 1.5, show: a => a.problem?.text ?? "", tone: a => a.problem?.tone ?? "" },
    ],
    { key: a => a.id },
    at.end,
  );

/** Worst first. A subscription between two queues is found at its source. */
function stuckPlaces({ stations, arrows }: Graph) {
  return [
    ...stations.map(s => ({ key: s.id, id: s.id, name: s.name, problem: ownProblem(s) })),
    ...arrows
      .filter(a => a.to.id !== a.id)
      .map(a => ({ key: a.id, id: a.from.id, name: `${a.from.name} → ${a.to.name}`, problem: a.problem })),
  ]
    .filter(severity)
    .sort((a, b) => severity(b) - severity(a));
}

export function flow(at: Place) {
  const [, account = me.account] = at.path;
  let whole: Graph = { stations: [], arrows: [] },
    complete = true,
    defaultCentre = ""; // kept, so that the diagram does not jump when problems come and go
  const change = (name: string, value: string) => {
    at.set(name, value);
    show();
    again();
  };
  const pageOf = ({ page }: Station) =>
    page.length
      ? link(["queue", account, ...page])
      : link(at.path, { view: "table", queue: at.get("queue") || defaultCentre });
  const diagram = new Diagram(pageOf, id => change("queue", id)),
    table = flowTable(at, pageOf),
    schedules = new ScheduleCache(account),
    none = empty("This account has no queues.", burrow("queue", "create", `${account}/jobs`)),
    summary = <span class="soft" />,
    verdict = <b />,
    rest = <span />;
  const chooser: HTMLSelectElement = h("select", {
    "aria-label": "Show the neighbours of",
    onChange: () => change("queue", chooser.value),
  });
  const options = new Rows<{ id: string; name: string }>(
    chooser,
    option => option.id,
    ({ id }) => {
      const element = <option value={id} />;
      return { element, fill: option => say(element, option.name) };
    },
  );
  const views = Object.entries({ "": "Diagram", table: "Table" }).map(([value, text]) =>
    h("button", { type: "button", value, onClick: () => change("view", value) }, text),
  );
  const stuck = new Rows<ReturnType<typeof stuckPlaces>[0]>(
    <span class="actions" />,
    place => place.key,
    ({ id }) => {
      const element = <button type="button" class="quiet" onClick={() => change("queue", id)} />;
      return {
        element,
        fill: ({ name, problem }) => {
          say(element, `${name}: ${problem!.text}`);
          tone(element, problem!.tone);
        },
      };
    },
  );

  /** Returns the part that the diagram has. */
  function show(): Graph {
    for (const station of whole.stations) schedules.describe(station);
    const places = stuckPlaces(whole),
      asTable = at.get("view") === "table",
      needsCentre = !asTable && whole.stations.length > stationsMax,
      find = (id: string) => whole.stations.find(station => station.id === id);
    if (needsCentre && !find(defaultCentre))
      defaultCentre = (places[0] ?? whole.arrows[0]?.from ?? whole.stations[0]).id;
    const centre = find(at.get("queue")) ?? (needsCentre ? find(defaultCentre) : undefined),
      shown = centre ? neighbourhood(whole, centre) : whole;
    none.hidden = whole.stations.length > 0 || !complete;
    diagram.root.hidden = asTable || !whole.stations.length;
    table.root.hidden = !asTable || !whole.stations.length;
    if (asTable) table.set(tableRows(whole).filter(a => !centre || a.from === centre || a.to === centre));
    else diagram.set(shown, centre);
    options.set([
      ...(needsCentre ? [] : [{ id: "", name: "Whole account" }]),
      ...whole.stations.filter(s => s.row || s === centre),
    ]);
    if (chooser.value !== (centre?.id ?? "")) chooser.value = centre?.id ?? "";
    for (const view of views) view.setAttribute("aria-pressed", String(!!view.value === asTable));
    stuck.set(places.slice(0, stuckMax));
    say(rest, places.length > stuckMax ? `and ${count(places.length - stuckMax)} more` : "");
    const hidden = whole.stations.reduce((sum, { row }) => sum + hiddenSubscriptions(row), 0),
      noProblem = hidden > 0 ? "Hidden subscriptions were not checked." : "No problems found.";
    say(verdict, places.length ? `${many(places.length, "problem")}:` : complete ? noProblem : "");
    say(
      summary,
      (centre ? `The neighbours of ${centre.name}. ` : "") +
        "Rates are averages of the last minute." +
        (hidden > 0 ? ` This key's patterns hide ${many(hidden, "subscription")}.` : "") +
        (complete ? "" : " Some queues are missing or out of date."),
    );
    return shown;
  }
  const part = new Part(
    <div>
      <div class="filters">
        {chooser}
        <div class="choice" role="group" aria-label="View">
          {views}
        </div>
      </div>
      <p class="actions stuck">{[verdict, stuck.root, rest]}</p>
      {[none, diagram.root, table.root]}
    </div>,
  );
  at.keep(3, part, async () => {
    const listed = await accountQueues(account);
    whole = graphOf(listed.queues);
    complete = listed.complete;
    await schedules.refresh(whole, show());
    show();
  });
  return (
    <div>
      <div class="title">
        <h1>
          <a href={link(["account", account])}>{account}</a>
          <i>/</i>Flow
        </h1>
        {summary}
      </div>
      {part.root}
    </div>
  );
}
