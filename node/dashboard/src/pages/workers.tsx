// Who holds which jobs, in one queue or a whole account. The node puts the longest-running job first.
import { admin, ask, type Refusal } from "../ask";
import type { admin as api } from "../api";
import { h, say } from "../dom";
import { may } from "../me";
import { burrow, command, link, Part, type Place } from "../place";
import { idShortener } from "../short_ids";
import { Table, type Column } from "../table";
import { age, count, many } from "../text";
import { releaseDialog } from "./bulk";
import { button } from "./list_controls";
import { messageLink } from "./message_detail";

type Worker = api.Worker;
/** A worker has one row for each job that is shown, and only its first row names it. */
interface Row {
  worker: Worker;
  job?: Worker["jobs"][0];
  isFirst: boolean;
}

/** Until the user asks for more. */
const workersMax = 6,
  idleMax = 3, // an idle worker is shown only among this many first ones
  jobsMax = 2;

const nameOf = ({ name, who, client }: Worker): string =>
  name ?? ([who?.replace(/ \(.*/, ""), client].filter(Boolean).join(" at ") || "unknown");

function rowsOf(worker: Worker, jobsShown: number): Row[] {
  const rows = worker.jobs.slice(0, jobsShown).map((job, i) => ({ worker, job, isFirst: !i }));
  return rows.length ? rows : [{ worker, isFirst: true }];
}

/** A worker without a name is listed only while it holds a job. Nodes remember its key and address for longer. */
function idleTakers({ workers, takers, names_hidden }: api.Takers): Worker[] {
  if (names_hidden || workers.some(worker => worker.name)) return [];
  const idle = { name: null, claimed: 0, running: 0, queues: [], jobs: [] };
  return takers
    .filter(({ who, client }) => !workers.some(worker => worker.who === who && worker.client === client))
    .map(({ who, client, last }) => ({ ...idle, who, client, heard_s: (Date.now() - Date.parse(last)) / 1000 }));
}

/** Celery's node names have the form NAME@HOST. */
const mayAcknowledgeEarly = (workers: Worker[]): boolean =>
  workers.some(worker => worker.name?.includes("@")) && !workers.some(worker => worker.running);

function notesOf({ workers, workers_total, names_hidden, found, claimed }: api.Takers, queue: string): string {
  const hasUnreported = workers.some(worker => worker.name && worker.running < worker.claimed);
  return [
    workers.length < workers_total && `Only the first ${workers.length} workers are listed. `,
    names_hidden && "Names are hidden by dashboard.bodies. ",
    hasUnreported && "A job without a running time is prefetched, or its worker has not yet reported its start. ",
    mayAcknowledgeEarly(workers) && "Celery's running tasks appear only with task_acks_late. ",
    found < claimed && "The scan has not found every claim. ",
    found < claimed && !queue && "Each queue's list of claimed messages has them all.",
  ]
    .filter(Boolean)
    .join("");
}

class WorkerTable {
  private workers: Worker[] = [];
  private hasAllClaims = true;
  private isExpanded = false;
  private shortId = idShortener([]);
  private table = new Table<Row>(
    "Workers",
    [...this.workerColumns(), ...this.jobColumns(), ...(may("manage") ? [this.releaseColumn()] : [])],
    { key: ({ worker, job }) => `${nameOf(worker)} ${job?.queue} ${job?.id}`, whole: true },
    this.at.end,
  );
  private title = (<h2 />);
  private notes = (<span />);
  private claimedList = (<a>List all claimed messages.</a>);
  private more = button("", () => this.toggle(), "link");
  readonly root = (
    <div class="workers" hidden={true}>
      <div class="actions">
        {[this.title, this.more]}
        {command(burrow("queue", "takers", this.queue ? `${this.account}/${this.queue}` : this.account))}
      </div>
      {this.table.root}
      <p class="soft">{[this.notes, this.claimedList]}</p>
    </div>
  );

  constructor(
    private at: Place,
    private account: string,
    private queue: string,
  ) {
    at.keep(queue ? 5 : 10, new Part(<i />), () => this.load());
  }

  private listLink(queue: string, filter: Record<string, string>): string {
    return link(["queue", this.account, queue, "messages"], filter);
  }

  private workerColumns(): Column<Row>[] {
    const once = (text: (worker: Worker) => string) => (row: Row) => (row.isFirst ? text(row.worker) : "");
    const jobsLink = ({ worker: { name, queues }, isFirst }: Row): string =>
      isFirst && name && queues.length === 1 ? this.listLink(queues[0], { worker: name }) : "";
    const jobCount = ({ claimed }: Worker): string =>
      this.hasAllClaims ? count(claimed) : claimed ? `at least ${count(claimed)}` : "none found";
    return [
      { name: "Worker", text: true, part: 3, show: once(nameOf) },
      { name: "Heard", show: once(worker => age(worker.heard_s, true) + (worker.heard_s === null ? "" : " ago")) },
      { name: "Jobs", part: 0.6, show: once(jobCount), link: jobsLink, wide: true },
    ];
  }

  private jobColumns(): Column<Row>[] {
    const ofJob = (text: (job: Worker["jobs"][0]) => string) => (row: Row) => (row.job ? text(row.job) : "");
    return [
      { name: "Queue", text: true, show: ofJob(job => (this.queue ? "" : job.queue)), optional: true, wide: true },
      { name: "Kind", text: true, part: 2.5, show: ofJob(job => job.kind ?? ""), optional: true, wide: true },
      {
        name: "Id",
        text: true,
        show: ofJob(job => this.shortId(job.task_id ?? job.id)),
        title: ofJob(job => job.task_id ?? job.id),
        link: ofJob(job => messageLink(this.account, job)),
        optional: true,
      },
      { name: "Claimed", show: ofJob(job => age(job.claimed_s, true)), optional: true, wide: true },
      { name: "Running", show: ofJob(job => age(job.running_s, true)), optional: true },
    ];
  }

  private releaseColumn(): Column<Row> {
    return {
      name: "Action",
      show: ({ worker, isFirst }) => (isFirst && worker.name && worker.claimed ? "Release…" : ""),
      action: ({ worker: { name, queues } }) =>
        releaseDialog(
          `the jobs of ${name}`,
          queues.map(queue => ({ account: this.account, queue, filter: { worker: name! } })),
        ),
      optional: true,
    };
  }

  private async load(): Promise<void> {
    let view: api.Takers;
    try {
      view = await ask<api.Takers>(admin("takers", { account: this.account, queue: this.queue }));
    } catch (error) {
      this.root.hidden = false;
      this.show([], "The workers could not be read", (error as Refusal).message);
      throw error;
    }
    const { found, claimed } = view,
      idle = idleTakers(view),
      jobs = (found < claimed ? `${count(found)} of ` : "") + many(claimed, "claimed job"),
      total = many(view.workers_total + idle.length, "worker"),
      title = `${view.workers_complete ? "" : "At least "}${total}, with ${jobs}`;
    this.hasAllClaims = found >= claimed;
    this.show([...view.workers, ...idle], title, notesOf(view, this.queue));
    this.root.hidden = !this.workers.length && !claimed;
    this.claimedList.hidden = found >= claimed || !this.queue;
    this.claimedList.setAttribute("href", this.listLink(this.queue, { state: "claimed" }));
  }

  private show(workers: Worker[], title: string, notes: string): void {
    this.workers = workers;
    say(this.title, title);
    say(this.notes, notes);
    this.claimedList.hidden = true;
    this.draw();
  }

  private toggle(): void {
    this.isExpanded = !this.isExpanded;
    this.draw();
  }

  private draw(): void {
    const all = this.workers.flatMap(worker => rowsOf(worker, Infinity)),
      few = this.workers
        .filter((worker, i) => i < (worker.claimed ? workersMax : idleMax))
        .flatMap(worker => rowsOf(worker, jobsMax));
    this.shortId = idShortener(all.flatMap(({ job }) => job?.task_id ?? job?.id ?? []));
    this.table.root.hidden = !all.length;
    this.table.set(this.isExpanded ? all : few);
    this.more.hidden = all.length === few.length;
    say(this.more, this.isExpanded ? "Show fewer" : `Show ${many(all.length - few.length, "more row")}`);
  }
}

/** Of the whole account, if `queue` is empty. */
export const workerTable = (at: Place, account: string, queue = ""): HTMLElement =>
  new WorkerTable(at, account, queue).root;
