import { admin, ask, type Refusal } from "../ask";
import type { admin as api } from "../api";
import { Chart, marksOf, Range, type Mark } from "../chart";
import { h, Rows, say, tone } from "../dom";
import { fullName } from "../names";
import { command, empty, link, Part, type Place } from "../place";
import { age, count, diskPerCent, many, rate, short } from "../text";
import { eventList } from "./events";
import { causeOf } from "./health";
import { largestQueues, shortList } from "./short_list";

interface Trouble {
  tone: "bad" | "warn";
  check?: string; // of the doctor; none for a queue
  text: string;
  short?: string;
  open?: string;
  advice: string;
}

/** The doctor's checks, from those that can stop all queues downwards. The others follow, and then single queues. */
const checksByReach = ["metadata", "replicas", "shards", "store", "members", "sync", "disk", "safety"];
/** Redundancy is lost, which is worse than any problem of a single queue, even if the doctor only warns. */
const costsRedundancy = (t: Trouble) => ["members", "replicas", "disk", "safety"].includes(t.check ?? "");
const level = (t: Trouble) => (t.check && t.tone === "bad" ? 0 : costsRedundancy(t) ? 1 : t.tone === "bad" ? 2 : 3);
const reach = (t: Trouble) => (checksByReach.indexOf(t.check ?? "") + 1 || checksByReach.length + 1) + Number(!t.check);
const severe = (a: Trouble, b: Trouble) => level(a) - level(b) || reach(a) - reach(b);

/** What all nodes did in the last ten seconds: their counters lose their meaning when one starts anew. */
class Traffic {
  private past = new Map<string, api.NodeLoad[]>();
  failed: number | null = null;
  late: number | null = null; // 99 of 100 requests are answered within so many seconds
  inserted: number | null = null;
  taken: number | null = null;

  add({ nodes }: api.Load) {
    let all = 0,
      seen = false,
      failed = 0,
      inserted = 0,
      taken = 0;
    const buckets = new Map<number | null, number>();
    for (const { node, load } of nodes) {
      let looks = this.past.get(node) ?? [];
      if (!load) continue;
      if (looks.length && load.uptime_s <= looks.at(-1)!.uptime_s) looks = [];
      const then = looks[0],
        over = then && load.uptime_s - then.uptime_s;
      this.past.set(node, [...looks, load].slice(-5));
      if (!then) continue;
      seen = true;
      failed += (load.requests_failed - then.requests_failed) / over;
      inserted += ((load.inserted ?? 0) - (then.inserted ?? 0)) / over;
      taken += ((load.taken ?? 0) - (then.taken ?? 0)) / over;
      load.latency.forEach(([bound, n], i) => buckets.set(bound, (buckets.get(bound) ?? 0) + n - then.latency[i][1]));
      all += load.latency.at(-1)![1] - then.latency.at(-1)![1];
    }
    if (!seen) return;
    Object.assign(this, { failed, inserted, taken });
    this.late = all ? ([...buckets].find(([, n]) => n >= all * 0.99)?.[0] ?? null) : null;
  }
}

/** A line that can be typed; advice may also be a sentence that begins with one. */
const advice = (text: string) =>
  /^burrow( [\w./:=-]+| '.*'){1,6}$/.test(text) ? command(text) : <span class="soft">{text}</span>;
const shownMax = 8;

/** These checks repeat the verdicts on queues, with the lower severity that they have for the cluster. */
const verdictChecks = ["queues", "subscriptions", "discarded", "expiring"];

function queueTroubles({ queues, complete }: Pick<api.Queues, "queues" | "complete">): Trouble[] {
  const found = queues.map((q): Trouble => ({
    tone: q.health.severity === "bad" ? "bad" : "warn",
    text: `${fullName(q)}: ${q.health.label}`,
    open: link(["queue", q.account, q.queue]),
    advice: causeOf(q.health),
  }));
  if (!complete) found.push({ tone: "warn", text: "The health of some queues is unknown", advice: "burrow doctor" });
  return found;
}

/** What several nodes say in the same words is one thing to look at. */
function troubles(findings: api.Findings["findings"]): Trouble[] {
  const same = new Map<string, { nodes: string[]; first: api.Findings["findings"][0] }>();
  for (const f of findings) {
    if (f.severity === "ok") continue;
    const key = [f.severity, f.check, f.evidence, f.advice, f.node ? "" : f.object].join("\n"),
      known = same.get(key);
    known ? known.nodes.push(f.node ?? "") : same.set(key, { nodes: [f.node ?? ""], first: f });
  }
  return [...same.values()].map(({ nodes, first: f }) => {
    const about = f.node
      ? `${nodes.sort().join(", ")}, ${f.check === "config" || f.check === "refusals" ? f.object : f.check}`
      : f.object;
    const parts = [about, f.evidence.startsWith("the node ") ? f.evidence.slice("the node".length) : `: ${f.evidence}`];
    return {
      tone: f.severity as "bad" | "warn",
      check: f.check,
      advice: f.advice,
      text: parts.join(""),
      short: parts[0] + parts[1].replace(/(.)[:;,].*/, "$1"),
    };
  });
}

/** What may be lost, in a sentence, and whether that is too little. */
export function safety({ can_lose, nodes, hint }: api.Load): [string, string] {
  const few = can_lose === "nothing",
    said =
      can_lose === "unknown"
        ? "Fault tolerance is unknown"
        : !few
          ? `The cluster tolerates the loss of ${can_lose}`
          : nodes.length > 1
            ? "The cluster cannot tolerate another node failure"
            : "Data is not replicated: losing this node loses all data";
  return [`${said}${hint ? `; ${hint}` : ""}.`, few && nodes.length > 1 ? "warn" : "soft"];
}

export function overview(at: Place) {
  const sentence = <h1>…</h1>,
    safe = <p />,
    root = <div class="overview" />;
  const tiles = Object.fromEntries(
    ["Insert rate", "Take rate", "p99 latency", "Failed requests", "Messages", "Longest wait", "Disk used"].map(
      name => [name, <b>–</b>],
    ),
  );
  const found = new Rows<Trouble>(
    <ul class="found" />,
    t => t.tone + t.text + (t.open ?? t.advice),
    t => {
      const step = advice(t.advice);
      return {
        element: (
          <li>
            <span class="state" data-tone={t.tone}>
              {t.tone === "bad" ? "Problem" : "Warning"}
            </span>
            <span>{t.text}</span>
            {t.open ? (
              <a class="button" href={t.open}>
                Open
              </a>
            ) : (
              <span />
            )}
            {step}
          </li>
        ),
        fill: now => t.open && say(step, now.advice),
      };
    },
  );
  const rest = (
    <p class="soft" hidden={true}>
      <span />
      {command("burrow doctor")}
    </p>
  );
  const range: Range = new Range(at, () => history().catch(() => {}));
  const depth = new Chart(
    "Messages",
    [
      { name: "Visible", key: "visible", colour: "s1", show: count, whole: true },
      { name: "Claimed", key: "claimed", colour: "s2", show: count },
    ],
    at.end,
    range.mark,
  );
  const flow = new Chart(
    "Message rate",
    [
      { name: "Inserted", key: "insert", colour: "s1", show: rate },
      { name: "Taken", key: "claim", colour: "s2", show: rate },
      { name: "Failed", key: "fail", colour: "s3", show: rate },
    ],
    at.end,
    range.mark,
  );
  const busy = shortList();
  const quiet = <p class="soft">No events yet.</p>;
  const events = eventList();
  const first = empty(
    "There are no messages yet. Send one, then take it:",
    "burrow queue put demo/jobs 'first message'",
  );
  first.append(command("burrow queue take demo/jobs --ack --body"));

  const now = new Part(
    <div class="tiles">
      {Object.entries(tiles).map(([name, value]) => (
        <div class="tile">
          <span>{name}</span>
          {value}
        </div>
      ))}
    </div>,
  );
  const lines = new Part(
    <div>
      {range.root}
      <div class="charts">
        {depth.root}
        {flow.root}
      </div>
    </div>,
  );
  const lists = new Part(
    <div class="two">
      {busy.root}
      <section>
        <h2>Recent events</h2>
        {events.root}
        {quiet}
        <p>
          <a href="#events">All events</a>
        </p>
      </section>
    </div>,
  );
  root.append(
    <div class="title">
      {sentence}
      {safe}
    </div>,
    found.root,
    rest,
    first,
    now.root,
    lines.root,
    lists.root,
    <p class="as soft">CLI equivalent: {command("burrow status")}</p>,
  );
  first.hidden = found.root.hidden = true;

  const traffic = new Traffic();
  // Undefined before the first response, and null after a failure.
  let findings: api.Findings["findings"] | null | undefined,
    problems: api.Queues | null | undefined,
    outage = "", // the doctor is slow then, and may not get to report it
    marks: Mark[] = [];
  const judge = () => {
    // While shards are down the queues cannot be listed, which must not hide the reason.
    const all = troubles(findings?.filter(f => !problems || !verdictChecks.includes(f.check)) ?? []);
    if (problems !== undefined) all.push(...queueTroubles(problems ?? { queues: [], complete: false }));
    if (outage) all.unshift({ tone: "bad", check: "metadata", text: outage, advice: "burrow doctor" });
    else if (findings === null)
      all.unshift({ tone: "bad", text: "The checks could not be run", advice: "burrow doctor" });
    else if (!findings || (!problems && !all.length)) return;
    all.sort(severe);
    const total = all.length + (problems ? problems.total - problems.queues.length : 0);
    const isBad = all.some(t => t.tone === "bad");
    const [worst] = all;
    const more = total > 1 ? ` (and ${many(total - 1, "other issue")})` : "";
    say(
      sentence,
      !worst
        ? "No problems found"
        : isBad
          ? (worst.short ?? worst.text) + more
          : `Running with ${many(total, "warning")}`,
    );
    tone(sentence, isBad ? "bad" : (worst?.tone ?? "ok"));
    found.root.hidden = !all.length;
    found.set(all.slice(0, shownMax));
    rest.hidden = total <= shownMax;
    say(rest.firstChild!, `${many(total - shownMax, "more issue")}: `);
  };
  const history = async () => {
    const data = range.cut(await ask<api.History>(admin("history", { span: range.seconds })));
    for (const chart of [depth, flow]) chart.set(data, marks);
  };

  at.keep(2, now, async () => {
    const load = await ask<api.Load>(admin("load")).catch((error: Refusal) => {
      outage = `The cluster's state is unknown: ${error.message}`;
      say(safe, "");
      judge();
      throw error;
    });
    traffic.add(load);
    const there = load.nodes.flatMap(n => n.load ?? []),
      zones = new Set(load.nodes.map(n => n.zone)).size;
    const silent = load.nodes.length - there.length;
    outage = silent > there.length ? `${silent} of ${load.nodes.length} nodes are not responding` : "";
    judge();
    const [lose, kind] = safety(load);
    say(
      safe,
      lose +
        (load.nodes.length > 1
          ? ` ${there.length} of ${many(load.nodes.length, "node")} responding, ${many(zones, "zone")}.`
          : ""),
    );
    tone(safe, kind);
    say(
      tiles["p99 latency"],
      traffic.late === null
        ? "–"
        : traffic.late < 1
          ? `${+(traffic.late * 1000).toPrecision(2)} ms`
          : `${traffic.late} s`,
    );
    say(tiles["Insert rate"], rate(traffic.inserted));
    say(tiles["Take rate"], rate(traffic.taken));
    say(tiles["Failed requests"], rate(traffic.failed));
    tone(tiles["Failed requests"], traffic.failed ? "bad" : "");
    say(tiles["Disk used"], there.length ? `${Math.max(...there.map(diskPerCent))} %` : "–");
  });
  at.keep(2, lists, async () => {
    const query = { where: "growing", sort: "growth", unattended: "folded", limit: 8 };
    const grown = await ask<api.Queues>(admin("queues", query)),
      { sum, counts } = grown;
    const shown = grown.queues.length ? grown : await largestQueues();
    busy.set(grown.queues.length ? "Growing queues" : "Largest queues", shown.queues);
    const about = grown.complete ? "" : "at least ";
    say(tiles.Messages, about + short(sum.visible + sum.delayed + sum.claimed));
    say(tiles["Longest wait"], sum.visible ? age(sum.oldest_visible_age) : "–");
    first.hidden = counts.all > 0 || !!grown.folded || !grown.complete;
  });
  at.keep(2, new Part(<i />), async () => {
    const query = { where: "problem", sort: "health", limit: shownMax };
    problems = await ask<api.Queues>(admin("queues", query)).catch(() => null);
    judge();
  });
  at.keep(5, lines, history);
  at.keep(10, new Part(<i />), async () => {
    const { events: all } = await ask<api.Events>(admin("events", { limit: 50 }));
    marks = marksOf({ events: all });
    events.set(all.slice(-8).reverse());
    quiet.hidden = all.length > 0;
  });
  at.keep(10, new Part(<i />), async () => {
    findings = (await ask<api.Findings>(admin("doctor")).catch(() => null))?.findings ?? null;
    judge();
  });
  return root;
}
