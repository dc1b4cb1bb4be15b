// Notices about discarded messages, and about messages that are about to expire.
import { admin, ask } from "../ask";
import type { admin as api, native } from "../api";
import { h, Rows, say } from "../dom";
import { fullName } from "../names";
import { link, Part, type Place } from "../place";
import { age, count } from "../text";

const dayMs = 86400e3;
/** As in the node, whose `expiring` condition starts at this share of the ttl. */
const warningShare = 0.8;

export const discardedTotal = (counts: Record<string, number>) => Object.values(counts).reduce((sum, n) => sum + n, 0);

/** What a queue's statistics say about discards; empty if there is nothing to say. */
export function discardText({ discarded, last_discard_age, oldest_ttl_used }: native.Stats): string {
  const reasons = Object.entries(discarded).flatMap(([reason, n]) =>
    n ? `${count(n)} ${reason.replace("_", " ")}` : [],
  );
  return (
    (reasons.length ? `Discarded messages: ${reasons.join(", ")}; most recently ${age(last_discard_age)} ago. ` : "") +
    ((oldest_ttl_used ?? 0) >= warningShare
      ? `The oldest message has used ${Math.floor(oldest_ttl_used! * 100)} % of its ttl, and will then be discarded.`
      : "")
  );
}

/** Lists the queues that have lost messages in the last day, or are about to, and failing subscriptions. */
export function discardNotice(at: Place, account: string) {
  const rows = new Rows<api.Queue>(
    <div class="why" data-tone="warn" hidden={true} />,
    q => `${q.account}/${q.queue}`,
    q => {
      const notes = <span />;
      return {
        element: (
          <p>
            <a href={link(["queue", q.account, q.queue])}>{fullName(q)}</a>: {notes}
          </p>
        ),
        fill: now => say(notes, now.notes.join(" ")),
      };
    },
  );
  at.keep(10, new Part(<i />), async () => {
    const list = (where: string) => ask<api.Queues>(admin("queues", { account, where, sort: "discarded", limit: 3 }));
    const { queues, counts, as_of } = await list("discarded"),
      shown = queues.filter(q => Date.parse(as_of) - Date.parse(q.last_unexpected_discard ?? "") < dayMs);
    for (const where of ["failing", "expiring"] as const)
      for (const q of counts[where] ? (await list(where)).queues : [])
        if (!shown.some(other => other.account === q.account && other.queue === q.queue)) shown.push(q);
    rows.set(shown);
    rows.root.hidden = !shown.length;
  });
  return rows.root;
}
