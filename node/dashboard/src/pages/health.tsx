// Shows the node's verdict on a queue. The dashboard has no rules of its own for health.
import { admin, ask, queuePath } from "../ask";
import type { admin as api } from "../api";
import { order } from "../dialog";
import { h, Rows, say, tone, type Child } from "../dom";
import { may } from "../me";
import { fullName, sourceName } from "../names";
import { link, Part, type Place } from "../place";
import { withPageTimes } from "../text";

export const causeOf = ({ cause }: api.Health): string => withPageTimes(cause);

/** What does the next step without a terminal. */
function remedy(state: string, account: string, queue: string): Child {
  const button = (text: string, href: string): Child => h("a", { class: "button", href }, text);
  const mark = (text: string, workers: string | null): Child => {
    const path = `${queuePath(account, queue)}/~settings`;
    const onClick = () =>
      order(path, { method: "PATCH", body: { labels: { workers } } }, `Saved settings of ${account}/${queue}`);
    return h("button", { type: "button", onClick }, text);
  };
  if (state.endsWith("dead_letters")) return button("Show dead letters", link(["dead"], { account }));
  if (["stranded", "stuck", "parts_stalled"].includes(state))
    return button("Show messages", link(["queue", account, queue, "messages"]));
  if (!may("manage")) return null;
  if (state === "no_workers")
    return [
      mark("No worker is expected", "none"),
      button("Change settings", link(["queue", account, queue, "settings"])),
    ];
  if (state === "unattended") return mark("Expect workers", null);
  if (["delivery_failing", "subscription_failing", "subscription_paused", "stalled"].includes(state))
    return button("Show subscriptions", link(["queue", account, sourceName(queue), "subscriptions"]));
  if (["full", "claim_limit", "expiring", "results_evicted"].includes(state))
    return button("Change settings", link(["queue", account, queue, "settings"]));
  return null;
}

/** The verdicts on one queue, each with its cause and next step. */
export const verdictList = (account: string, queue: string): Rows<api.Health> =>
  new Rows<api.Health>(
    <div class="verdicts" />,
    health => health.state,
    ({ state }) => {
      const cause = <b />,
        nextStep = <span />,
        nextCommand = <code />;
      const element = (
        <div class="why" data-state={state}>
          <p>{[cause, nextStep, nextCommand]}</p>
          {remedy(state, account, queue)}
        </div>
      );
      const fill = (health: api.Health): void => {
        const [sentence, ...commands] = (health.next_step ?? "").split(/(?= burrow )/);
        say(cause, causeOf(health));
        say(nextStep, sentence);
        say(nextCommand, commands.join(""));
        tone(element, health.severity);
      };
      return { element, fill };
    },
  );

/** The queues with the worst verdicts, of one account or of all. */
export function problemNotice(at: Place, account: string): HTMLElement {
  const rows = new Rows<api.Queue>(
    <div />,
    row => `${row.account}/${row.queue}`,
    first => {
      const name = <a href={link(["queue", first.account, first.queue])} />,
        cause = <span />;
      const fill = (row: api.Queue): void => {
        say(name, `${fullName(row)}:`);
        say(cause, causeOf(row.health));
      };
      return { element: <p>{[name, " ", cause]}</p>, fill };
    },
  );
  const more = <a href={link(["queues"], { account, where: "problem" })}>More problems</a>,
    root = h("div", { class: "why", hidden: true }, rows.root, more);
  at.keep(5, new Part(<i />), async () => {
    const query = { account, where: "problem", sort: "health", limit: 3 };
    const { queues, total } = await ask<api.Queues>(admin("queues", query));
    rows.set(queues);
    more.hidden = total <= queues.length;
    root.hidden = !queues.length;
    tone(root, queues[0]?.health.severity ?? "");
  });
  return root;
}
