import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { Chart, marksOf, Range, type Mark } from "../chart";
import { h, say, tone } from "../dom";
import { tiles } from "../fields";
import { burrow, command, link, Part, type Place } from "../place";
import { age, count, diskPerCent, rate, size } from "../text";
import { stateOf } from "./cluster";
import { eventList } from "./events";

/** One node: how it is, what it did and used, and what happened to it. */
export function node(at: Place) {
  const [, name] = at.path,
    state = <span class="state" />,
    about = <p class="soft" />;
  const totals = tiles(["Shards led", "Replicas", "Connections", "Waiting workers", "Memory", "Disk used", "Uptime"]),
    now = new Part(<div>{[about, totals.root]}</div>);
  at.keep(3, now, async () => {
    const { nodes } = await ask<api.Load>(admin("load")),
      { members } = await ask<api.Members>(admin("members"));
    const load = nodes.find(n => n.node === name)?.load,
      mine = members.find(m => m.node === name);
    const [word, kind] = mine ? stateOf(mine) : ["not in this cluster", "bad"];
    say(state, word);
    tone(state, kind);
    say(
      about,
      mine
        ? `Zone ${mine.zone}, version ${mine.version || "–"}. Client address: ${mine.http || "–"}.` +
            (members.length > 1 ? ` Cluster address: ${mine.cluster}.` : "")
        : "",
    );
    totals.set([
      count(mine?.leads),
      count(load?.replicas),
      count(load?.connections),
      count(load?.waiters),
      size(load?.resident),
      load ? `${diskPerCent(load)} %` : "–",
      age(load?.uptime_s, true),
    ]);
  });

  const range: Range = new Range(at, () => read().catch(() => {})),
    chart = (label: string, series: ConstructorParameters<typeof Chart>[1]) =>
      new Chart(label, series, at.end, range.mark);
  const cores = (n: number | null) => (n === null ? "–" : `${Math.round(100 * n)} %`);
  const all = [
    chart("Message rate", [
      { name: "Inserted", key: "insert", colour: "s1", show: rate },
      { name: "Taken", key: "claim", colour: "s2", show: rate },
    ]),
    chart("Request rate", [
      { name: "All", key: "requests", colour: "s1", show: rate },
      { name: "Failed", key: "failed", colour: "s3", show: rate },
    ]),
    chart("CPU (% of one core)", [{ name: "Used", key: "cpu", colour: "s1", show: cores }]),
    chart("Memory", [{ name: "Used", key: "memory", colour: "s1", show: size, unit: "bytes" }]),
    chart("Disk", [{ name: "Used", key: "disk", colour: "s1", show: size, unit: "bytes" }]),
  ];
  let marks: Mark[] = [];
  const read = async () => {
    const data = range.cut(await ask<api.History>(admin("history", { of: `node:${name}`, span: range.seconds })));
    for (const one of all) one.set(data, marks);
  };
  const charts = new Part(
    <div>
      {range.root}
      <div class="charts">{all.map(one => one.root)}</div>
    </div>,
  );
  at.keep(5, charts, read);

  const quiet = <p class="soft">No recent events mention this node.</p>;
  const events = eventList();
  const happened = new Part(
    <section>
      <h2>Recent events</h2>
      {events.root}
      {quiet}
    </section>,
  );
  at.keep(10, happened, async () => {
    const told = await ask<api.Events>(admin("events", { about: name, limit: 50 }));
    marks = marksOf(told);
    events.set(told.events.slice(-8).reverse());
    quiet.hidden = told.events.length > 0;
  });
  return (
    <div>
      <div class="title">
        <h1>{name}</h1>
        {state}
        <div class="actions">
          <a class="button" href={link(["cluster"])}>
            All nodes
          </a>
        </div>
      </div>
      {now.root}
      {charts.root}
      {happened.root}
      <p class="as soft">CLI equivalent: {command(burrow("doctor", "--node", name))}</p>
    </div>
  );
}
