// The addresses under which clients reach a queue, the messages and endings that it keeps, and what it has discarded.
import type { admin as api, native } from "../api";
import { queuePath } from "../ask";
import { h, Rows } from "../dom";
import { command } from "../place";
import { age, count, full, many, size } from "../text";

type Fact = [title: string, text: string, isAddress?: boolean];
const addressTitles: Record<string, string> = { native: "URL", sqs: "SQS URL", zaqar: "Zaqar URL", arn: "ARN" };

function factsOf(detail: api.QueueDetail, stats: native.Stats): Fact[] {
  const { account, queue, addresses, visibility_timeout, sqs_ttl, originals_ttl } = detail;
  // A tenant is not told the address of the port that it has reached.
  const all = { native: new URL(`../${queuePath(account, queue)}`, document.baseURI).href, ...addresses };
  const facts = Object.entries(all).map(([kind, address]): Fact => [
    addressTitles[kind] ?? kind,
    address.replace(/\/\/(0\.0\.0\.0|\[::\]):/, `//${location.hostname}:`),
    true,
  ]);
  if (visibility_timeout !== undefined) facts.push(["SQS visibility timeout", age(visibility_timeout, true)]);
  if (sqs_ttl !== undefined)
    facts.push(["SQS messages", `Expire after ${age(sqs_ttl, true)}, because the queue has no default_ttl`]);
  if (originals_ttl !== undefined)
    facts.push([
      "Originals",
      `Expire after ${age(originals_ttl, true)}, because the queue only feeds subscriptions: no client has taken from it. Copies and dead letters stay`,
    ]);
  if (stats.finished) {
    const { count: kept, bytes, kept_since: since } = stats.finished;
    facts.push(["Finished jobs", `${many(kept, "ending")} kept, ${size(bytes)}; they reach back to ${full(since)}`]);
  }
  const discards = Object.entries(stats.discarded).flatMap(([reason, n]) =>
    n ? `${count(n)} ${reason.replace("_", " ")}` : [],
  );
  if (discards.length)
    facts.push(["Discarded messages", `${discards.join(", ")}; most recently ${age(stats.last_discard_age)} ago`]);
  return facts;
}

export function queueFacts() {
  const rows = new Rows<Fact>(<dl class="facts" />, String, ([title, text, isAddress]) => ({
    element: (
      <div>
        <dt>{title}</dt>
        <dd>{isAddress ? command(text) : text}</dd>
      </div>
    ),
    fill: () => {},
  }));
  return { root: rows.root, set: (detail: api.QueueDetail, stats: native.Stats) => rows.set(factsOf(detail, stats)) };
}
