// The Messages tab of a queue: a live list, or the results of a search.
import { admin, afterActions, again, ask } from "../ask";
import type { admin as api } from "../api";
import { tell } from "../dialog";
import { h, say } from "../dom";
import { flag } from "../fields";
import { may, me } from "../me";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { messageKey, stampedIds, type StampedIds } from "../queue_order";
import { idShortener, wholeId } from "../short_ids";
import { Table, type Column } from "../table";
import { age, count, many, size, when } from "../text";
import { deleteDialog, redriveDialog, releaseDialog, retryDialog, runNowDialog } from "./bulk";
import { button, chips, Pager, searchField, searchForm } from "./list_controls";
import { hiddenWhy } from "./message_detail";
import { exactFilter, exactFilterBar, ignoredCriterion } from "./message_filter";
import { MessagePanel } from "./message_panel";
import { MessageSearch, type Filter } from "./message_search";
import { redriveProgress } from "./tasks";

type Seen = api.MessageSeen;
const format = (type: string) =>
  type.includes("json")
    ? "json"
    : type.startsWith("text/")
      ? type.slice(5).split(";")[0].replace("plain", "text")
      : type.split(";")[0] || "bytes";
export const preview = (m: Seen) =>
  m.preview === null
    ? me.bodies
      ? "(open to view)"
      : "(not shown)"
    : m.preview_encoding
      ? `(binary) ${m.preview}`
      : (m.arguments ?? m.preview).replace(/\s+/g, " ");
const pageSize = 100,
  generatedIdLength = 26;

/** The id that the application knows. */
const usersId = (m: Seen): string => m.task_id ?? m.id;
const runningProgress = (m: Seen): string | undefined =>
  m.parts?.waiting ? m.parts.summary : m.state === "claimed" ? m.progress_json : undefined;

/** The end of a module's path tells tasks apart. */
const shortName = (name = ""): string => (name.length > 36 ? `…${name.slice(-34)}` : name);
const isInBackOff = (m: Seen): boolean => m.state === "delayed" && m.claims > 0 && !m.postponed;
const isDueLater = (m: Seen): boolean => m.state === "delayed" && !isInBackOff(m) && !m.parts?.waiting;

const columns: Column<Seen>[] = [
  { name: "Kind", text: true, part: 3.8, show: m => shortName(m.kind), title: m => m.kind ?? "", optional: true },
  { name: "Task", text: true, part: 3.8, show: m => shortName(m.task), title: m => m.task ?? "", optional: true },
  {
    name: "State",
    text: true,
    part: 1.5,
    show: m => (m.parts?.waiting ? "waits for parts" : m.state),
    tone: m => (m.state === "visible" ? "ok" : m.state === "claimed" ? "warn" : "soft"),
  },
  { name: "Age", part: 1.2, show: m => age((Date.now() - Date.parse(m.created)) / 1000) },
  {
    name: "Due",
    part: 1.6,
    show: m => (m.state === "delayed" && m.until ? when(m.until) : ""),
    wide: true,
    optional: true,
  },
  { name: "Worker", text: true, part: 3, show: m => m.worker ?? "", wide: true, optional: true },
  { name: "Running", show: m => (m.running_s == null ? "" : age(m.running_s, true)), wide: true, optional: true },
  { name: "Claims", show: m => count(m.claims), tone: m => (m.claims > 2 ? "warn" : ""), wide: true },
  { name: "Type", text: true, show: m => (m.task_id ? "" : format(m.type)), wide: true, optional: true },
  { name: "Size", show: m => size(m.size), wide: true },
  { name: "Body", text: true, isExcerpt: true, part: 3.5, show: preview, wide: true },
  {
    name: "Progress or error",
    text: true,
    part: 3,
    show: m => runningProgress(m) ?? m.release_reason ?? m.last_error?.text ?? "",
    tone: m => (runningProgress(m) ? "" : "bad"),
    wide: true,
    optional: true,
  },
];

class MessagesTab {
  private list: Seen[] = [];
  private ticked: Seen[] = []; // also on other pages
  private total = 0;
  private shortId = idShortener([]);

  private table: Table<Seen> = new Table<Seen>(
    "Messages",
    [{ name: "Id", text: true, part: 2.8, show: m => this.shortId(usersId(m)), title: usersId }, ...columns],
    { key: messageKey, open: m => this.panel.open(m.id), pick: may("take") ? () => this.updateActions() : undefined },
    this.at.end,
  );
  private search = new MessageSearch(matches => this.show(matches));
  private panel = new MessagePanel(this.at, this.account, this.queue, (why, id) => this.rowOf(why, id));
  private summary = (<span class="soft" />);
  private nothing = empty("No messages.", burrow("queue", "put", `${this.account}/${this.queue}`, "a message"));
  private line = command("");
  private redrive = button("", () => this.act(redriveDialog));
  private retry = button("", () => this.act(retryDialog));
  private runNow = button("", () => this.act(runNowDialog));
  private release = button("", () => this.act(releaseDialog));
  private exact = exactFilterBar(this.at, () => this.change("after", ""));
  private remove = button("", () => this.act(deleteDialog), "danger");
  private pager = new Pager(this.at, again);
  readonly root: HTMLElement;

  constructor(
    private at: Place,
    private account: string,
    private queue: string,
  ) {
    const part = new Part(<div>{[this.table.root, this.nothing, this.pager.root]}</div>);
    this.root = (
      <div>
        {[this.filterBar(), this.exact.root]}
        <div class="title">
          {[this.search.root, this.summary]}
          <div class="actions bulk">{[this.release, this.runNow, this.retry, this.redrive, this.remove]}</div>
        </div>
        {redriveProgress(at, () => [{ account, queue }])}
        <div class="beside">{[part.root, this.panel.root]}</div>
        {!me.bodies && <p class="soft">{hiddenWhy(account)}</p>}
        <p class="as soft">CLI equivalent: {this.line}</p>
      </div>
    );
    afterActions(at.end, () => this.isSearch() && this.search.start(this.query()));
    at.end.addEventListener("abort", () => this.search.stop());
    this.restart();
    at.keep(3, part, () => this.readPage());
  }

  private filter(): Filter {
    const names = ["state", "id", "text", "error_group"].filter(name => this.at.get(name));
    return { ...Object.fromEntries(names.map(name => [name, this.at.get(name)])), ...exactFilter(this.at) };
  }
  private query(): Filter {
    return { account: this.account, queue: this.queue, ...this.filter(), order: this.at.get("order") };
  }
  /** A search is expensive, so it is repeated only after an action. */
  private isSearch(): boolean {
    return Object.keys(this.filter()).some(name => name !== "state");
  }

  private filterBar(): HTMLElement {
    const choice = (label: string, name: string, options: Record<string, string>): HTMLElement =>
      chips(this.at, name, label, options, value => this.change(name, value));
    const text = searchField(this.at, "text", "Body, metadata or error"),
      id = searchField(this.at, "id", "Id, prefix or MessageId");
    const lookUp = (): unknown => id.value.trim() && this.panel.open(wholeId(id.value.trim(), this.list.map(usersId)));
    text.addEventListener("input", () => text.value || this.change("text", ""));
    id.addEventListener("input", () => this.change("id", id.value.trim().replace(/^….*/, "")));
    return (
      <div class="filters finder">
        {me.bodies && searchForm(text, "Search", () => this.change("text", text.value))}
        {searchForm(id, "Look up", lookUp)}
        {choice("State", "state", { "": "all", visible: "visible", claimed: "claimed", delayed: "delayed" })}
        {choice("Order", "order", { "": "Oldest first", newest: "Newest first" })}
        {this.at.get("error_group") && (
          <a class="chip" href={link(this.at.path)} title="Show all messages">
            One group of errors ×
          </a>
        )}
      </div>
    );
  }

  private change(name: string, value: string): void {
    this.at.set(name, value);
    this.pager.rewind();
    this.restart();
  }

  private restart(): void {
    this.pager.set(null);
    this.table.clear();
    this.exact.update();
    this.summary.hidden = this.isSearch();
    this.search.root.hidden = !this.isSearch();
    if (this.isSearch()) this.search.start(this.query());
    else {
      this.search.stop();
      again();
    }
    const flags = Object.entries(this.filter()).flatMap(([name, values]) =>
      [values!].flat().flatMap(value => flag(name.replace("_", "-"), value)),
    );
    const order = this.at.get("order") && "--newest";
    this.line.to(burrow("queue", "messages", `${this.account}/${this.queue}`, ...flags, order));
  }

  private async readPage(): Promise<void> {
    if (this.isSearch()) return;
    const after = this.at.get("after");
    const page = await ask<api.Messages>(admin("messages", { ...this.query(), limit: pageSize, after }));
    if (this.isSearch()) return;
    this.pager.set(page.next);
    this.total = page.total;
    this.show(page.messages);
    const earlier = this.pager.earlierPages.length;
    say(
      this.summary,
      (!after ? "" : earlier ? `Page ${count(earlier + 1)}, ` : "Later page, ") +
        `${count(this.list.length)} of ${many(page.total, "message")}` +
        (page.looked_at > this.list.length ? `; ${count(page.looked_at)} scanned` : ""),
    );
  }

  private show(list: Seen[]): void {
    this.list = list;
    this.shortId = idShortener(list.map(usersId));
    this.table.root.hidden = !list.length;
    this.table.set(list);
    this.nothing.hidden = this.isSearch() || this.total > 0;
    this.updateActions();
  }

  private scope(): "selected" | "matching" | "all" {
    return this.table.chosen.size ? "selected" : Object.keys(this.filter()).length ? "matching" : "all";
  }

  private updateActions(): void {
    const known = new Map([...this.ticked, ...this.list].map(m => [messageKey(m), m]));
    this.ticked = [...this.table.chosen].flatMap(key => known.get(key) ?? []);
    const scope = this.scope();
    say(this.redrive, `Redrive ${scope}…`);
    say(this.retry, `Retry ${scope}…`);
    say(this.remove, `Delete ${scope}…`);
    say(this.runNow, `Run ${scope} now…`);
    say(this.release, `Release ${scope}…`);
    // Only a release checks again that the worker still holds each job.
    const isByWorker = this.at.query.has("worker"),
      onlyReleases = isByWorker && scope === "matching";
    this.release.hidden = !may("manage") || !isByWorker || !this.list.length;
    this.runNow.hidden = !may("manage") || scope === "all" || !this.list.some(isDueLater);
    this.retry.hidden = !may("manage") || scope === "all" || !this.list.some(isInBackOff);
    this.redrive.hidden = !may("manage") || !this.list.length || onlyReleases;
    this.remove.hidden = !may("take") || !this.list.length || onlyReleases || scope === "all"; // that is a purge
  }

  /** The list has the queue's order, but only of its own page. */
  private tickedIds(): StampedIds & { isUnsorted?: boolean } {
    const listed = this.list.filter(m => this.table.chosen.has(messageKey(m)));
    if (listed.length < this.ticked.length) return { ...stampedIds(this.ticked), isUnsorted: true };
    return stampedIds(this.at.get("order") === "newest" ? listed.reverse() : listed);
  }

  private async act(dialog: typeof redriveDialog): Promise<void> {
    const { account, queue } = this,
      scope = this.scope(),
      ignored = scope !== "selected" && ignoredCriterion(this.at, this.root);
    if (ignored) return tell(ignored);
    const filter = this.filter(),
      selected = { ...this.tickedIds(), filter: { worker: filter.worker } };
    const chosen = { selected, matching: { filter }, all: { taskSize: this.total } }[scope];
    if (!(await dialog(`${scope} messages of ${account}/${queue}`, [{ account, queue, ...chosen }]))) return;
    this.panel.close();
    this.table.clear();
  }

  private rowOf(why: api.Why, id: string): Seen | undefined {
    const row = this.list.find(m => m.id === why.id);
    // Celery's id is no prefix of the message's, so the list would be empty.
    if (!row && why.kind && this.at.get("id") === id && id !== why.id && why.id.length === generatedIdLength)
      this.change("id", why.id);
    return row;
  }
}

export const messages = (at: Place, account: string, queue: string): HTMLElement =>
  new MessagesTab(at, account, queue).root;
