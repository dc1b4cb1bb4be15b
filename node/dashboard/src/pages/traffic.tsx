// What an account has sent and received.
import { admin, ask, Refusal } from "../ask";
import type { admin as api } from "../api";
import { h, say } from "../dom";
import { tiles } from "../fields";
import { Part, type Place } from "../place";
import { rate, short, size } from "../text";

const counters = ["requests", "messages_in", "messages_out", "bytes_in", "bytes_out"] as const;

export function traffic(at: Place, account: string) {
  const figures = tiles(["Requests", "Messages in", "Messages out", "Bytes in", "Bytes out"]),
    note = <span class="soft" />,
    part = new Part(
      <section class="traffic">
        <div class="title">
          <h2>Traffic</h2>
          {note}
        </div>
        {figures.root}
      </section>,
    );
  let previous: api.Traffic | undefined;
  const rateOf = (name: (typeof counters)[number], now: api.Traffic) => {
    // A node that restarts, or does not respond, takes its part out of the totals.
    if (previous?.complete !== now.complete || now[name] < previous[name] || now.as_of <= previous.as_of) return "–";
    const perSecond = (1000 * (now[name] - previous[name])) / (Date.parse(now.as_of) - Date.parse(previous.as_of));
    return name.startsWith("bytes") ? `${size(perSecond)}/s` : rate(perSecond);
  };
  at.keep(5, part, async () => {
    if (part.root.hidden) return;
    try {
      const now = await ask<api.Traffic>(admin("traffic", { account }));
      figures.set(
        counters.map(name => (name.startsWith("bytes") ? size : short)(now[name])),
        counters.map(name => rateOf(name, now)),
      );
      say(note, "Totals since the servers last started" + (now.complete ? "" : "; some traffic is missing"));
      previous = now;
    } catch (error) {
      if (!(error instanceof Refusal) || error.status !== 403) throw error;
      part.root.hidden = true; // the key covers only some of the account's queues
    }
  });
  return part.root;
}
