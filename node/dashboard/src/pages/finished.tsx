// The Finished tab of a queue: the endings that it keeps, newest first.
import { again, answer, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { h, say } from "../dom";
import { parseExactly, type JsonNode } from "../exact_json";
import { flag } from "../fields";
import { me } from "../me";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { idShortener, wholeId } from "../short_ids";
import { Table, type Column } from "../table";
import { age, count, duration, full, many, when } from "../text";
import { endingStates, omissionText } from "./job_ending";
import { chips, Pager, searchField, searchForm } from "./list_controls";
import { hiddenWhy } from "./message_detail";
import { MessagePanel } from "./message_panel";

type Ending = api.JobEnding;
type Page = Omit<native.FinishedJobs, "jobs"> & { jobs: Ending[] };

const pageSize = 50,
  requestsMax = 20, // for one page
  previewMax = 200;

const resultPreview = (job: Ending): string =>
  job.result_omitted
    ? `(not stored: ${omissionText(job.result_omitted)})`
    : (job.result_json ?? "").slice(0, previewMax);

const columns: Column<Ending>[] = [
  { name: "Kind", text: true, part: 3, show: job => job.kind ?? "", optional: true },
  {
    name: "State",
    text: true,
    part: 1.3,
    show: job => job.state,
    tone: job => (job.state === "done" ? "ok" : job.state === "deleted" ? "soft" : "bad"),
  },
  { name: "Ended", part: 1.8, show: job => when(job.ended) },
  { name: "Ran for", show: job => (job.running_ms == null ? "" : duration(job.running_ms)), optional: true },
  { name: "Attempts", part: 1.2, show: job => count(job.attempts), wide: true },
  { name: "Result", text: true, part: 3.5, show: resultPreview, isExcerpt: true, wide: true, optional: true },
  {
    name: "Last error",
    text: true,
    part: 3,
    show: job => job.last_error?.text ?? "",
    tone: () => "bad",
    isExcerpt: true,
    wide: true,
    optional: true,
  },
];

const member = (object: JsonNode, name: string): JsonNode | undefined =>
  object.children!.find(child => child.name === name && child.text !== "null");

/** Results and progress stay as they were written. */
function parsePage(source: string): Page {
  const page: Page = JSON.parse(source);
  member(parseExactly(source)!, "jobs")!.children!.forEach((job, i) => {
    page.jobs[i].result_json = member(job, "result")?.text;
    page.jobs[i].progress_json = member(job, "progress")?.text;
  });
  return page;
}

/** A request examines a limited number of endings, so a rare state or kind needs several to fill a page. */
async function readPage(path: string, state: string, kind: string, cursor: string): Promise<Page> {
  const jobs: Ending[] = [];
  for (let requests = 1; ; requests++) {
    const query = new URLSearchParams({ limit: String(pageSize - jobs.length) });
    if (state) query.set("state", state);
    if (cursor) query.set("cursor", cursor);
    const page = parsePage(await (await answer(`${path}/~finished?${query}`)).text());
    jobs.push(...page.jobs.filter(job => !kind || job.kind === kind));
    if (!page.next || jobs.length >= pageSize || requests === requestsMax) return { ...page, jobs };
    cursor = page.next;
  }
}

function summaryOf({ jobs, next, keep_finished, kept_since }: Page): string {
  return (
    `${many(jobs.length, "job")}${next ? " on this page; older ones may follow" : ""}. ` +
    `They are kept for ${age(keep_finished, true)}, and reach back to ${full(kept_since)}.`
  );
}

class FinishedTab {
  private name = `${this.account}/${this.queue}`;
  private ids: string[] = []; // as the application knows them
  private shortId = idShortener([]);
  private table: Table<Ending> = new Table<Ending>(
    "Finished jobs",
    [
      {
        name: "Id",
        text: true,
        part: 2.5,
        show: job => this.shortId(job.task_id ?? job.id),
        title: job => job.task_id ?? job.id,
      },
      ...columns,
    ],
    { key: job => `${job.id} ${job.ended}`, open: job => this.panel.openEnding(job), whole: true },
    this.at.end,
  );
  private pager = new Pager(this.at, again);
  private panel = new MessagePanel(this.at, this.account, this.queue);
  private summary = (<p class="soft" role="status" />);
  private turnedOff = empty(
    "This queue does not keep finished jobs. Turn that on in its settings.",
    burrow("queue", "settings", this.name, "keep_finished=1h"),
  );
  private part = new Part(<div>{[this.summary, this.turnedOff, this.table.root, this.pager.root]}</div>);
  private line = command("");
  readonly root: HTMLElement;

  constructor(
    private at: Place,
    private account: string,
    private queue: string,
  ) {
    const states = Object.fromEntries(["", ...endingStates].map(state => [state, state || "all"]));
    const id = searchField(at, "open", "Id of a job or task");
    const lookUp = (): unknown => id.value.trim() && this.panel.open(wholeId(id.value.trim(), this.ids));
    this.root = (
      <div>
        <div class="filters finder">
          {searchForm(id, "Look up", lookUp)}
          {chips(at, "state", "State", states, state => this.choose(state))}
          {at.get("kind") && (
            <a class="chip" href={link(at.path)} title="Show all kinds">
              kind: {at.get("kind")} ×
            </a>
          )}
        </div>
        <div class="beside">{[this.part.root, this.panel.root]}</div>
        <p class="as soft">CLI equivalent: {this.line}</p>
      </div>
    );
    at.keep(30, this.part, () => this.load());
  }

  private choose(state: string): void {
    this.at.set("state", state);
    this.pager.rewind();
    again();
  }

  private async load(): Promise<void> {
    const state = this.at.get("state");
    this.line.to(burrow("queue", "finished", this.name, ...flag("state", state)));
    const page = await readPage(queuePath(this.account, this.queue), state, this.at.get("kind"), this.at.get("after"));
    this.turnedOff.hidden = page.keep_finished > 0;
    say(this.summary, page.keep_finished ? summaryOf(page) : "");
    this.ids = page.jobs.map(job => job.task_id ?? job.id);
    this.shortId = idShortener(this.ids);
    this.table.root.hidden = !page.jobs.length;
    this.table.set(page.jobs);
    this.pager.set(page.next);
  }
}

export const finished = (at: Place, account: string, queue: string): HTMLElement =>
  me.bodies ? new FinishedTab(at, account, queue).root : empty(hiddenWhy(account));
