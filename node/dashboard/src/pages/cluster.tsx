import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { h, Rows, say, tone } from "../dom";
import { me } from "../me";
import { burrow, command, link, Part, type Place } from "../place";
import { dashboardOf } from "../reach";
import { age, count, diskPerCent, rate, size } from "../text";
import { backups } from "./backups";
import { change } from "./change";
import { safety } from "./overview";
import { shards } from "./shards";

type Member = api.Members["members"][0];
const words: Record<Member["answers"], [string, string]> = {
  ok: ["up", "ok"],
  suspect: ["not responding", "warn"],
  dead: ["down", "bad"],
  left: ["stopped", "bad"],
  unknown: ["not seen yet", "warn"],
};

/** A member's state in a word or two, and its tone. */
export function stateOf({ answers, role, disk, leads }: Member): [string, string] {
  const task = role === "storage" ? "" : role === "leaving" ? "decommissioning" : leads ? "draining" : "drained";
  const hasDiskTrouble = answers === "ok" && disk && disk !== "ok";
  const [health, kind] = hasDiskTrouble ? [`disk ${disk}`, disk === "low" ? "warn" : "bad"] : words[answers];
  if (!task) return [health, kind];
  return kind === "ok" ? [task, "warn"] : [`${task}, ${health}`, kind];
}

const figures = [
  "Shards led",
  "Replicas",
  "Uptime",
  "CPU",
  "Memory",
  "Disk used",
  "Inserted",
  "Taken",
  "Cross-zone",
  "To other zones",
];
const sentToZones = (load: api.NodeLoad) => Object.values(load.zone_bytes ?? {}).reduce((sum, n) => sum + n, 0);

export function cluster(at: Place) {
  let loads = new Map<string, api.NodeLoad | null>(),
    before = new Map<string, api.NodeLoad>(),
    members: Member[] = [];
  const safe = <p />,
    zones = new Rows<[string, Member[]]>(
      <div class="zones" />,
      ([zone]) => zone,
      ([zone]) => {
        const nodes = new Rows<Member>(<div />, m => m.id, node);
        return {
          element: (
            <section>
              <h2>Zone {zone || "–"}</h2>
              {nodes.root}
            </section>
          ),
          fill: ([, mine]) => nodes.set(mine),
        };
      },
    );

  function node({ node: name }: Member) {
    const cells = Object.fromEntries(figures.map(title => [title, <dd>–</dd>])),
      state = <span class="state" />;
    let resting = false;
    const drain = (
      <button
        type="button"
        onClick={() =>
          change(
            resting
              ? {
                  title: `Undo drain of ${name}`,
                  what: { action: "undo", node: name },
                  words: ["node", "drain", name, "--undo"],
                }
              : { title: `Drain ${name}`, what: { action: "drain", node: name }, words: ["node", "drain", name] },
          )
        }
      />
    );
    const leave = (
      <button
        type="button"
        class="danger"
        onClick={() =>
          change({
            title: `Decommission ${name}`,
            what: { action: "decommission", node: name },
            words: ["node", "decommission", name],
            name,
          })
        }
      >
        Decommission…
      </button>
    );
    const apart = <i class="apart" />,
      actions = (
        <div class="actions">
          {drain}
          {apart}
          {leave}
        </div>
      ),
      about = <span />,
      there = (<a />) as HTMLAnchorElement;
    return {
      element: (
        <article class="node">
          <div class="title">
            <h3>
              <a href={link(["node", name])}>{name}</a>
            </h3>
            {state}
          </div>
          <dl class="pairs">
            {Object.entries(cells).map(([title, dd]) => (
              <div>
                <dt>{title}</dt>
                {dd}
              </div>
            ))}
          </dl>
          <p class="soft">
            {about} {there}
          </p>
          {actions}
        </article>
      ),
      fill: (m: Member) => {
        const load = loads.get(m.node),
          then = before.get(m.node),
          up = m.answers === "ok" || m.answers === "suspect";
        resting = m.role !== "storage";
        const [word, kind] = stateOf(m);
        say(state, word);
        tone(state, kind);
        const over = load && then ? load.uptime_s - then.uptime_s : 0;
        const did = (what: "cpu_s" | "inserted" | "taken" | "crossed_zones") =>
          over > 0 ? Math.max(0, (load![what] ?? 0) - (then![what] ?? 0)) / over : null;
        const cpu = did("cpu_s");
        const shown = [
          count(m.leads),
          count(load?.replicas ?? m.voters),
          age(load?.uptime_s),
          cpu === null ? "–" : `${Math.round(100 * cpu)} %`,
          size(load?.resident),
          load ? `${diskPerCent(load)} %` : "–",
          rate(did("inserted")),
          rate(did("taken")),
          rate(did("crossed_zones")),
          over > 0 ? `${size(Math.round(Math.max(0, sentToZones(load!) - sentToZones(then!)) / over))}/s` : "–",
        ];
        Object.values(cells).forEach((dd, i) => say(dd, shown[i]));
        const to = m.node === me.node ? null : dashboardOf(m);
        say(about, `Version ${m.version || "–"}${m.node === me.node ? " (this node)" : ""}`);
        say(there, to ? "Open dashboard" : "");
        if (to) there.href = `${to}#cluster`;
        there.hidden = !to || !up;
        say(drain, resting ? "Undo drain…" : "Drain…");
        drain.hidden = apart.hidden = !up && !resting; // there is nothing to hand over
        actions.hidden = members.length < 2;
      },
    };
  }

  const rebalance = (
    <button
      type="button"
      hidden={true}
      onClick={() => change({ title: "Rebalance", what: { action: "rebalance" }, words: ["rebalance"] })}
    >
      Rebalance…
    </button>
  );

  const part = new Part(<div>{zones.root}</div>);
  at.keep(2, part, async () => {
    const load = await ask<api.Load>(admin("load")),
      seen = await ask<api.Members>(admin("members"));
    before = new Map([...loads].filter((one): one is [string, api.NodeLoad] => !!one[1]));
    loads = new Map(load.nodes.map(n => [n.node, n.load]));
    members = seen.members;
    const names = [...new Set(members.map(m => m.zone))].sort();
    zones.set(names.map(zone => [zone, members.filter(m => m.zone === zone)]));
    rebalance.hidden = members.length < 2;
    const [lose, kind] = safety(load);
    say(safe, `${lose}${seen.complete ? "" : " This page may be out of date."}`);
    tone(safe, kind);
  });
  return (
    <div>
      <div class="title">
        <h1>Cluster</h1>
        <div class="actions">{rebalance}</div>
      </div>
      {safe}
      {part.root}
      {shards(at, () => members.filter(m => m.answers === "ok" && m.role === "storage").map(m => m.node))}
      {backups(at)}
      <p class="as soft">CLI equivalent: {command(burrow("members"))}</p>
    </div>
  );
}
