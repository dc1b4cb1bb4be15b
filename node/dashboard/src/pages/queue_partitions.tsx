// The partitions of a queue. Hidden if it has only one.
import type { native } from "../api";
import { h, say, tone } from "../dom";
import type { Place } from "../place";
import { Table } from "../table";
import { age, count, size } from "../text";

type Partition = native.PartitionStats & { index: number };

export function partitions(at: Place) {
  const table = new Table<Partition>(
    "Partitions",
    [
      { name: "Partition", text: true, show: p => String(p.index) },
      { name: "Shard", text: true, show: p => String(p.shard), wide: true },
      { name: "Leader's zone", text: true, show: p => p.leader_zone, wide: true },
      { name: "Visible", show: p => count(p.visible) },
      { name: "Delayed", show: p => count(p.delayed), wide: true },
      { name: "Claimed", show: p => count(p.claimed) },
      { name: "Oldest", show: p => (p.visible ? age(p.oldest_visible_age, true) : "–") },
      { name: "Size", show: p => size(p.bytes), wide: true },
    ],
    { key: p => String(p.index), whole: true },
    at.end,
  );
  const title = <h2 />,
    advice = <p />,
    root = (
      <section hidden={true}>
        {title}
        {advice}
        {table.root}
      </section>
    );
  tone(advice, "warn");
  const set = (stats: native.Stats) => {
    const all = stats.by_partition ?? [],
      keyed = stats.keyed_partitions ?? all.length;
    root.hidden = all.length < 2;
    if (root.hidden) return;
    say(title, `${all.length} partitions`);
    advice.hidden = keyed >= all.length;
    say(
      advice,
      `Messages with a group, id or producer use ${keyed} of the ${all.length} partitions. To use ` +
        "all, pause inserts, let the queue drain and its remembered keys expire, and set the number again with " +
        "burrow queue settings.",
    );
    table.set(all.map((p, index) => ({ ...p, index })));
  };
  return { root, set };
}
