// Where a shard is led, and why.
import { admin, ask, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { h, say, tone } from "../dom";
import { Part, type Place } from "../place";

type Shard = api.Shards["shards"][0];

export const reasons: Record<NonNullable<Shard["leader_reason"]>, string> = {
  balance: "leaders are spread evenly",
  traffic: "most requests come from this zone",
  zone: "a queue prefers this zone",
  pin: "an operator pinned it",
  fallback: "the preferred leader has not taken over",
};

/** Why the leader is not in the zone that the queue prefers, and what to do about it. */
function conflict(shard: Shard, zone: string, members: api.Members["members"]) {
  const nodes = members.filter(m => m.zone === zone),
    voter = nodes.find(m => shard.voters.includes(m.node));
  if (!nodes.length) return "that zone has no node. Choose another zone in the settings.";
  if (!voter) return "that zone has no replica of this shard. Choose another zone in the settings.";
  if (shard.preferred_zone === zone || shard.pinned === voter.node) return `${voter.node} has not taken over yet.`;
  if (shard.pinned) return `the shard is pinned to ${shard.pinned}. Run burrow shard unpin ${shard.shard}.`;
  const votes = shard.votes ?? {},
    all = Object.values(votes).reduce((sum, n) => sum + n, 0);
  return 3 * (votes[zone] ?? 0) < 2 * all
    ? `it is outvoted by other queues of this shard. To override the vote, pin the leader to ${voter.node}.`
    : "the leader has not moved yet. It moves while the queue is in use.";
}

/** Hidden unless the queue has one shard, with several voters. */
export function leader(at: Place, account: string, queue: string) {
  const where = <p class="soft" />,
    warning = <p />,
    root = (
      <div hidden={true}>
        {where}
        {warning}
      </div>
    );
  tone(warning, "warn");
  at.keep(5, new Part(<i />), async () => {
    const [shard, another] = (await ask<api.Shards>(admin("shards", { account, queue }))).shards;
    root.hidden = !!another || !shard?.leader_reason || shard.voters.length < 2;
    if (root.hidden) return;
    const why = reasons[shard.leader_reason!];
    say(where, `Shard ${shard.shard} is led by ${shard.leader} in zone ${shard.leader_zone}, because ${why}.`);
    const { zone } = await ask<native.SettingsValues>(`${queuePath(account, queue)}/~settings`);
    warning.hidden = !zone || zone === shard.leader_zone;
    if (warning.hidden) return;
    const { members } = await ask<api.Members>(admin("members"));
    say(warning, `This queue prefers zone ${zone}, but ${conflict(shard, zone!, members)}`);
  });
  return root;
}
