// The first tab of a topic: its totals, its subscriptions, and a form that tries their filters.
import { admin, ask, queuePath, Refusal } from "../ask";
import type { admin as api, native } from "../api";
import { Chart, Range } from "../chart";
import { h, say } from "../dom";
import { attributesIn, choice, textArea, tiles } from "../fields";
import { may } from "../me";
import { hiddenSubscriptions, listedQueue, lostCopies } from "../names";
import { burrow, command, Part, type Place } from "../place";
import { count, many, rate } from "../text";
import { subscriptionList } from "./subscriptions";

/** A value as SNS would type it: a number or an array if it is written as one in JSON, and otherwise a string. */
function typedValue(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return ["number", "string"].includes(typeof value) || Array.isArray(value) ? value : text;
  } catch {
    return text;
  }
}

function filterTester(account: string, queue: string) {
  const attributes = textArea("attributes", "", "kind=refund"),
    body = textArea("sample", "", '{"total": 250}'),
    sender = choice(
      "sender",
      { "": "The HTTP API: values are strings", sns: 'SNS: 5 is a number, "5" a string, [5] an array' },
      queue.endsWith(":topic") ? "sns" : "",
    ),
    outcome = <div class="matches" role="status" />;

  async function matches(): Promise<HTMLElement[]> {
    const meta = attributesIn(attributes),
      typed = Object.fromEntries(Object.entries(meta).map(([name, value]) => [name, typedValue(value)])),
      sample = { account, queue, body: body.value, ...(sender.value ? { attributes: typed } : { meta }) };
    const [result, all] = await Promise.all([
      ask<api.Matches>(admin("match"), { method: "POST", body: sample }),
      ask<native.Subscription[]>(`${queuePath(account, queue)}/~subscriptions`),
    ]);
    const matching = new Set(result.subscriptions.filter(s => s.matches).map(s => s.id)),
      reached = all.filter(s => matching.has(s.id) && s.confirmed !== false);
    const verdict = (s: native.Subscription) =>
      !matching.has(s.id) ? "filtered out" : !reached.includes(s) ? "unconfirmed" : "gets a copy";
    return [
      <p>
        <b>
          It would reach {count(reached.length)} of {many(all.length, "subscription")}.
        </b>
      </p>,
      <ul class="events">
        {all.map(s => (
          <li>
            <span data-tone={reached.includes(s) ? "ok" : "soft"}>{verdict(s)}</span>
            <span>{s.url ?? `queue ${s.queue}`}</span>
          </li>
        ))}
      </ul>,
    ];
  }
  const submit = async (event: Event) => {
    event.preventDefault();
    outcome.replaceChildren(...(await matches().catch((error: Refusal) => [<p class="wrong">{error.message}</p>])));
  };
  return (
    <section>
      <h2>Test the filters</h2>
      <div class="two">
        <form class="tester" onSubmit={submit} onInput={() => outcome.replaceChildren()}>
          <div class="pair">
            <label>Attributes, one NAME=VALUE per line{attributes}</label>
            <label>Body{body}</label>
          </div>
          <label>Published through{sender}</label>
          <p class="actions">
            <button type="submit">Test message</button>
            <span class="soft">Nothing is sent.</span>
          </p>
        </form>
        {outcome}
      </div>
    </section>
  );
}

export function topicOverview(at: Place, account: string, queue: string) {
  const totals = tiles(["Publish rate", "Published", "Copies filtered out", "Copies dropped", "Dead letters"]);
  const range = new Range(at, () => read().catch(() => {})),
    chart = new Chart(
      "Message rate",
      [{ name: "Published", key: "insert", colour: "s1", show: rate }],
      at.end,
      range.mark,
    );
  const read = async (): Promise<void> =>
    chart.set(range.cut(await ask<api.History>(admin("history", { account, queue, span: range.seconds }))), []);
  const history = new Part(<section>{[range.root, chart.root]}</section>);
  at.keep(5, history, read);
  let deliveries: api.Queue[] | undefined; // unknown while it is undefined
  let stats: native.Stats;
  const unchecked = <p data-tone="warn" />;
  at.keep(3, new Part(<i />), async () => {
    const row = await listedQueue(account, queue).catch(() => undefined),
      listed = row?.deliveries ?? [];
    deliveries = row && listed.length >= (row.subscriptions ?? 0) ? listed : undefined;
    say(unchecked, hiddenSubscriptions(row) > 0 ? "Hidden subscriptions were not checked." : "");
    showTotals();
  });
  function showTotals(): void {
    const { per_second, topic } = stats,
      holders = new Map(deliveries?.filter(d => d.dead).map(d => [d.dead_letter_queue, d.dead!]));
    // The topic's own count has the copies that did not fit into a backlog, also those of deleted subscriptions.
    const lost = deliveries?.reduce((sum, d) => sum + lostCopies(d) - d.discarded.dropped, topic?.dropped ?? 0),
      dead = deliveries && [...holders.values()].reduce((sum, n) => sum + n, 0);
    totals.set(
      [rate(per_second.insert), ...[topic?.published, topic?.filtered, lost, dead].map(count)],
      ["", "", "", "", holders.size ? `in ${[...holders.keys()].join(", ")}` : ""],
    );
  }
  return {
    root: (
      <div>
        {unchecked}
        {totals.root}
        {may("manage") ? (
          [subscriptionList(at, account, queue), filterTester(account, queue)]
        ) : (
          <p class="soft">Only an owner can see the subscriptions.</p>
        )}
        {history.root}
        <p class="as soft">CLI equivalent: {command(burrow("topic", "show", `${account}/${queue}`))}</p>
      </div>
    ),
    set(now: native.Stats): void {
      stats = now;
      showTotals();
    },
  };
}
