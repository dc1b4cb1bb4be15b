// Changes of the cluster, each by its plan: what a dialog says first is what the command's --dry-run shows.
import { admin, ask, Refusal } from "../ask";
import type { admin as api } from "../api";
import { confirm, tell } from "../dialog";
import { h } from "../dom";
import { burrow, command } from "../place";
import { many, size } from "../text";

const order = (body: api.Order) => ask<api.Plan>(admin("cluster"), { method: "POST", body });

const sentence = (text: string) => text.slice(0, 1).toUpperCase() + text.slice(1);
const meaning: Partial<Record<api.Order["action"], string>> = {
  drain: "The node leads no shards and receives no new replicas until you undo the drain. Other nodes serve clients.",
  undo: "The node can lead shards and receive replicas again.",
  decommission: "The node's replicas are first copied to other nodes. The node then leaves the cluster permanently.",
};

function plan(p: api.Plan, what: api.Order, line: string) {
  const copies = p.replicas.length > 0 && `${many(p.replicas.length, "replica")} will be copied (${size(p.bytes)}).`;
  const handed =
    p.leaders.length > 0 && what.shard === undefined && `${many(p.leaders.length, "shard")} will get a new leader.`;
  return (
    <div>
      <p>{sentence(p.allowed ? p.summary : p.refusal)}</p>
      <p class="soft">{[meaning[what.action], handed, copies].filter(Boolean).join(" ")}</p>
      <p>{command(line)}</p>
    </div>
  );
}

export interface Change {
  title: string; // verb and object; the button says the same
  what: api.Order;
  words: string[]; // of the command that does it
  name?: string; // has to be typed
}

export async function change({ title, what, words, name }: Change) {
  try {
    const first = await order({ ...what, dry_run: true }),
      forced = !first.allowed;
    const text = plan(first, what, burrow(...words));
    if (forced && !first.forceable) return void confirm({ title: `${title}: refused`, text });
    const reason = (<input type="text" required={true} aria-label="Reason" />) as HTMLInputElement;
    await confirm({
      title,
      text,
      danger: forced || !!name,
      name: forced ? (what.node ?? name) : name,
      button: forced ? `${title} anyway` : title,
      form: forced && <label>Reason (recorded in the audit log){reason}</label>,
      order: async () => {
        const done = await order(forced ? { ...what, force: true, reason: reason.value } : what);
        return done.begun ? `${title}: started` : done.summary;
      },
    });
  } catch (e) {
    if (!(e instanceof Refusal)) throw e;
    tell(e.text);
  }
}
