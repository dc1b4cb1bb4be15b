import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { confirm } from "../dialog";
import { h, say } from "../dom";
import { choice } from "../fields";
import { Part, type Place } from "../place";
import { Table } from "../table";
import { count, many, size } from "../text";
import { change, type Change } from "./change";
import { reasons } from "./queue_leader";

type Shard = api.Shards["shards"][0];

/** What somebody may want of a shard: another leader among its copies, or a copy on another node. */
function ways(s: Shard, nodes: string[]): Change[] {
  const id = String(s.shard),
    leaders = s.voters.filter(n => n !== s.leader && nodes.includes(n)),
    free = nodes.filter(n => !s.voters.includes(n) && !s.newcomers.includes(n));
  return [
    ...leaders.map(to => ({
      title: `Make ${to} the leader of shard ${id}`,
      what: { action: "transfer" as const, shard: s.shard, to },
      words: ["shard", "transfer-leader", id, "--to", to],
    })),
    ...s.voters.flatMap(from =>
      free.map(to => ({
        title: `Move shard ${id} from ${from} to ${to}`,
        what: { action: "move" as const, shard: s.shard, from, to },
        words: ["shard", "move", id, "--from", from, "--to", to],
      })),
    ),
  ];
}

function choose(s: Shard, nodes: string[]) {
  const all = ways(s, nodes),
    what = choice("change", Object.fromEntries(all.map((way, i) => [i, way.title])));
  const copies = (
    <dl>
      {[...s.members]
        .sort((a, b) => (a.node < b.node ? -1 : 1))
        .map(m => [
          <dt>{m.node}</dt>,
          <dd>
            {[
              m.node === s.leader ? "leader" : "follower",
              m.node === s.leader && s.leader_reason && `because ${reasons[s.leader_reason]}`,
              !m.answers && "not responding",
              m.damaged && "damaged",
              m.installing && "being copied",
              m.lag > 0 && `${count(m.lag)} entries behind`,
            ]
              .filter(Boolean)
              .join(", ")}
          </dd>,
        ])}
    </dl>
  );
  if (!all.length)
    return void confirm({
      title: `Shard ${s.shard}`,
      text: (
        <div>
          {copies}
          <p>No other node can lead this shard or store a replica of it.</p>
        </div>
      ),
    });
  confirm({
    title: `Shard ${s.shard}`,
    button: "Show plan",
    text: copies,
    form: <label>Change{what}</label>,
    order: async () => {},
  }).then(done => done && change(all[+what.value]));
}

/** Those with problems, or all of them; one that is opened can be moved. */
export function shards(at: Place, nodes: () => string[]) {
  const title = <h2>Shards</h2>,
    nothing = <p class="soft" />,
    all = (
      <button
        type="button"
        onClick={() => {
          at.set("shards", at.get("shards") ? "" : "all");
          show();
        }}
      />
    );
  const table = new Table<Shard>(
    "Shards",
    [
      { name: "Shard", text: true, show: s => String(s.shard) },
      {
        name: "State",
        text: true,
        show: s => (s.state === "warn" ? "replica missing" : s.state),
        tone: s => (s.state === "ok" ? "ok" : s.state === "no leader" ? "bad" : "warn"),
      },
      { name: "Leader", text: true, show: s => s.leader ?? (s.state === "unknown" ? "–" : "none") },
      { name: "Zone", text: true, show: s => s.leader_zone ?? "–", wide: true },
      { name: "Reason", text: true, show: s => s.leader_reason ?? "–", wide: true },
      { name: "Replicas", text: true, part: 2, show: s => [...s.voters].sort().join(", "), wide: true },
      { name: "Entries behind", show: s => count(Math.max(0, ...s.members.map(m => m.lag))), wide: true },
      { name: "Size", show: s => size(s.bytes || null), wide: true },
    ],
    { key: s => String(s.shard), open: s => choose(s, nodes()) },
    at.end,
  );
  let known: Shard[] = [];
  const show = () => {
    const wrong = known.filter(s => s.state !== "ok"),
      shown = at.get("shards") ? known : wrong;
    say(
      title,
      wrong.length
        ? `${count(wrong.length)} of ${many(known.length, "shard")} with problems`
        : `All ${many(known.length, "shard")} are healthy`,
    );
    say(all, !at.get("shards") ? "Show all" : wrong.length ? "Show problems only" : "Hide");
    say(
      nothing,
      wrong.length || at.get("shards")
        ? ""
        : "Every shard has all of its replicas." +
            (nodes().length > 1 ? " Open a shard to change its leader or move a replica." : ""),
    );
    all.hidden = wrong.length === known.length;
    table.root.hidden = !shown.length;
    table.set(shown);
  };
  const part = new Part(
    <div>
      <div class="title">
        {title}
        <div class="actions">{all}</div>
      </div>
      {nothing}
      {table.root}
    </div>,
  );
  at.keep(5, part, async () => {
    known = (await ask<api.Shards>(admin("shards"))).shards;
    show();
  });
  return <section>{part.root}</section>;
}
