// The paths that messages take through an account, derived from its list of queues. No DOM and no requests.
import type { admin as api } from "../api";
import { backlog, shortName, snsSuffix } from "../names";
import { count, many, rate } from "../text";

/** Why messages do not move on. */
export interface Problem {
  text: string;
  tone: "bad" | "warn" | "unknown";
}
export interface Station {
  id: string; // a queue's name; other ids have a slash, which no name has
  kind: string;
  name: string;
  detail: string;
  page: string[]; // below the queues of the account
  problem?: Problem;
  row?: api.Queue;
}
export interface Arrow {
  id: string;
  from: Station;
  to: Station;
  kind: "schedule" | "subscription" | "filtered subscription" | "dead letters" | "workers" | "more";
  rate?: number;
  waiting?: number;
  problem?: Problem;
}
export interface Graph {
  stations: Station[];
  arrows: Arrow[];
}

const ranks = { unknown: 1, warn: 2, bad: 3 };
export const severity = ({ problem }: { problem?: Problem }) => (problem ? ranks[problem.tone] : 0);

const problemOf = ({ health }: api.Queue): Problem | undefined =>
  health.severity === "ok" ? undefined : { text: health.label, tone: health.severity };

const stationOf = (q: api.Queue): Station => ({
  id: q.queue,
  kind: !q.topic ? "queue" : q.queue.endsWith(snsSuffix) ? "SNS topic" : "topic",
  name: shortName(q),
  detail: q.topic
    ? `${rate(q.per_second.insert)} published`
    : `${count(backlog(q))} stored · ${rate(q.per_second.delete)} out`,
  page: [q.queue],
  problem: problemOf(q),
  row: q,
});

export function graphOf(queues: api.Queue[]): Graph {
  const stations = new Map(queues.map(q => [q.queue, stationOf(q)])),
    arrows: Arrow[] = [];
  const add = (station: Station) => stations.set(station.id, station).get(station.id)!;
  // A target without settings is not listed while it is empty.
  const named = (name: string) =>
    stations.get(name) ?? add({ id: name, kind: "queue", name, detail: "empty", page: [name] });
  const addDeadLetters = (from: Station, row: api.Queue, target: string | null) => {
    if (!target) return;
    const to = named(target);
    if (to.kind === "queue") to.kind = "dead letters";
    arrows.push({ id: `${row.queue}/dead`, from, to, kind: "dead letters", rate: row.per_second.dead });
  };
  for (const q of queues) {
    const source = named(q.queue);
    if (q.schedules) {
      const id = `${q.queue}/schedules`,
        from = add({
          id,
          kind: "schedule",
          name: many(q.schedules, "schedule"),
          detail: "",
          page: [q.queue, "schedules"],
        });
      arrows.push({ id, from, to: source, kind: "schedule" });
    }
    for (const delivery of q.deliveries ?? []) {
      const { queue, webhook, host, filtered, dead_letter } = delivery.subscription!,
        id = `${delivery.queue}/target`,
        problem = problemOf(delivery),
        waiting = backlog(delivery);
      const to = queue
        ? named(queue)
        : add({
            id,
            kind: webhook ? "webhook" : "queue",
            name: host ?? "(hidden)",
            detail: `${count(waiting)} to deliver`,
            page: [q.queue, "subscriptions"],
            problem,
          });
      const kind = filtered ? "filtered subscription" : "subscription";
      arrows.push({ id, from: source, to, kind, rate: delivery.per_second.finish, waiting, problem });
      addDeadLetters(queue ? source : to, delivery, dead_letter ?? delivery.dead_letter_queue);
    }
    if (!q.topic) addDeadLetters(source, q, q.dead_letter_queue);
  }
  return { stations: [...stations.values()], arrows };
}

const neighboursMax = 10;
/** One station with its sources and targets. Of too many, those with problems are kept. */
export function neighbourhood(whole: Graph, centre: Station): Graph {
  const side = (near: "from" | "to", far: "from" | "to"): Arrow[] => {
    const worst = (arrow: Arrow) => Math.max(severity(arrow), severity(arrow[far]));
    const all = whole.arrows.filter(arrow => arrow[near] === centre);
    if (all.length <= neighboursMax) return all;
    const kept = all.sort((a, b) => worst(b) - worst(a)).slice(0, neighboursMax - 1),
      id = `/${far}`,
      rest: Station = {
        id,
        kind: "others",
        name: `${count(all.length - kept.length)} more`,
        detail: "see the table",
        page: [],
      };
    return [...kept, { id, kind: "more", from: centre, to: centre, [far]: rest }];
  };
  const arrows = [...new Set([...side("to", "from"), ...side("from", "to")])];
  return { stations: [...new Set([...arrows.flatMap(arrow => [arrow.from, arrow.to]), centre])], arrows };
}
