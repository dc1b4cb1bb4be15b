// The groups that a released job holds, and the way to end one hold.
import { ask, queuePath } from "../ask";
import type { native } from "../api";
import { confirm } from "../dialog";
import { h, Rows, say } from "../dom";
import { may } from "../me";
import { burrow } from "../place";
import { age, many, when } from "../text";
import { button } from "./list_controls";

type Hold = { group: string; until: string };

export const retryGroup = (account: string, queue: string, group: string): Promise<boolean> =>
  confirm({
    title: `Retry the group ${group}`,
    button: "Retry group",
    text:
      "This ends the group's hold, and the delays of its released and failed jobs. " +
      "Other groups, and jobs that were sent with a delay, keep waiting.",
    line: () => burrow("queue", "retry", `${account}/${queue}`, "--group", group),
    order: async () => {
      await ask(`${queuePath(account, queue)}/~retry-group?group=${encodeURIComponent(group)}`, { method: "POST" });
      return `Retrying the group ${group}`;
    },
  });

export function heldGroups(account: string, queue: string): { root: HTMLElement; set(stats: native.Stats): void } {
  const rows = new Rows<Hold>(
    <ul class="holds" />,
    hold => hold.group,
    ({ group }) => {
      const end = <span class="soft" />;
      const retry = may("manage") && button("Retry group…", () => retryGroup(account, queue, group));
      return {
        element: <li>{[<b>{group}</b>, end, retry]}</li>,
        fill: ({ until }) => say(end, `until ${when(until)}, in ${age((Date.parse(until) - Date.now()) / 1000, true)}`),
      };
    },
  );
  const title = <h2 />,
    root = <div hidden={true}>{[title, rows.root]}</div>;
  function set({ held_groups: held }: native.Stats): void {
    const first = held?.first ?? [],
      last = held?.last;
    const holds = last && !first.some(hold => hold.group === last.group) ? [...first, last] : first;
    root.hidden = !holds.length;
    rows.set(holds);
    const shown = last ? " (showing the next to end, and the last)" : " (showing the next to end)";
    if (held) say(title, many(held.count, "held group") + (held.count > holds.length ? shown : ""));
  }
  return { root, set };
}
