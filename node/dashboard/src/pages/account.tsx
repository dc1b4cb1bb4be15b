import { admin, ask, unlessMissing } from "../ask";
import type { admin as api, native } from "../api";
import { h, Rows, say, tone } from "../dom";
import { tiles } from "../fields";
import { brand, me } from "../me";
import { burrow, command, link, Part, type Place } from "../place";
import { reasons, refusals } from "../refusals";
import { largestQueues, shortList } from "./short_list";
import { count, share, size } from "../text";
import { problemNotice } from "./health";
import { traffic } from "./traffic";
import { workerTable } from "./workers";

const limits: [string, string, (n: number | null) => string][] = [
  ["requests", "Requests per second", count],
  ["bytes", "Bytes per second", size],
  ["queues", "Queues", count],
  ["stored_bytes", "Storage", size],
  ["waiters", "Long polls", count],
];

export function account(at: Place, operator?: typeof import("../operator")) {
  const [, name = me.account] = at.path,
    keys = me.auth !== "none" && operator;
  const bars = new Rows<[string, string, native.Limit | undefined, (n: number | null) => string]>(
    <ul class="limits" />,
    ([id]) => id,
    ([, text]) => {
      const meter = (<meter min={0} max={1} high={0.8} optimum={0} aria-label={text} />) as HTMLMeterElement,
        said = <span />;
      return {
        element: (
          <li>
            <b>{text}</b>
            {meter}
            {said}
          </li>
        ),
        fill: ([, , limit, show]) => {
          meter.value = limit?.limit ? Math.min(1, (limit.used ?? 0) / limit.limit) : 0;
          meter.hidden = !limit?.limit || limit.used === undefined;
          say(
            said,
            !limit
              ? "–"
              : (limit.used === undefined
                  ? limit.limit
                    ? "at most "
                    : ""
                  : `${show(limit.used)}${limit.limit ? " of " : " used, "}`) +
                  (limit.limit ? show(limit.limit) : "no limit") +
                  (limit.used && limit.limit && limit.used * 100 >= limit.limit
                    ? `, ${share(limit.used, limit.limit)}`
                    : ""),
          );
        },
      };
    },
  );
  const use = new Part(
    <section>
      <h2>Limits</h2>
      {bars.root}
    </section>,
  );
  at.keep(3, use, async () => {
    const all = await ask<Record<string, native.Limit>>(`v1.0/${encodeURIComponent(name)}/~limits`);
    bars.set(limits.map(([id, text, show]) => [id, text, all[id], show]));
  });
  const state = <span class="state" data-tone="bad" />,
    refused = <p />,
    totals = tiles(["Messages", "Queues and subscriptions", "Size", "Rejected (1 h)"]),
    now = new Part(<div>{[totals.root, refused]}</div>);
  at.keep(5, now, async () => {
    const page = await ask<api.Accounts>(admin("accounts", { account: name })).catch(unlessMissing),
      mine = page?.accounts[0];
    say(state, mine?.deleted ? "being deleted" : mine?.suspended ? "suspended" : "");
    const usage = [count(mine?.messages ?? 0), count(mine?.queues ?? 0), size(mine?.bytes ?? 0)];
    totals.set([...usage.map(text => (page?.exact === false ? `≥ ${text}` : text)), count(mine ? refusals(mine) : 0)]);
    const all = mine
      ? reasons.filter(([why]) => mine.refused[why]).map(([why, text]) => `${count(mine.refused[why])} ${text}`)
      : [];
    say(
      refused,
      mine?.suspended
        ? "All requests for this account are rejected until an operator resumes it."
        : all.length
          ? `Requests rejected in the last hour: ${all.join(", ")}.`
          : "",
    );
    refused.hidden = !refused.textContent;
    tone(refused, "warn");
  });
  const largest = shortList(),
    queues = new Part(<div>{largest.root}</div>);
  at.keep(5, queues, async () => largest.set("Largest queues", (await largestQueues(name)).queues));
  return (
    <div>
      <div class="title">
        <h1>{name}</h1>
        {state}
        <div class="actions">
          <a class="button" href={link(["queues"], { account: name })}>
            Queues
          </a>
          <a class="button" href={link(["flow", name])}>
            Flow
          </a>
          {keys && operator.tenantActions(at, name)}
        </div>
      </div>
      {problemNotice(at, name)}
      {now.root}
      {workerTable(at, name)}
      {traffic(at, name)}
      <div class="two">
        {queues.root}
        {use.root}
      </div>
      {keys
        ? operator.keyList(at, name)
        : !brand.accounts && <p class="soft">Keys and per-account limits require auth = keys.</p>}
      {!brand.accounts && <p class="as soft">CLI equivalent: {command(burrow("tenant", "usage", name))}</p>}
    </div>
  );
}
