// A search of a queue. The node scans a limited number of messages per request, so this follows its cursor, shows the
// progress, and can be stopped and continued.
import { admin, askWithinRate, Refusal, sleep } from "../ask";
import type { admin as api } from "../api";
import { h, say } from "../dom";
import { count, many, when } from "../text";

export type Filter = Record<string, string | string[] | undefined>;

export const unreadableText = (messages: number): string =>
  messages ? ` Left out ${many(messages, "message")} whose body or attributes could not be compared.` : "";

/** A node ignores the criteria that it does not know, and a proxy can send each page to another node. */
export function checkCriteria(filter: Filter, { criteria }: { criteria?: api.Criteria }): void {
  for (const name of ["kind", "group", "meta", "where", "worker"])
    for (const value of [filter[name] ?? []].flat())
      if (!criteria?.[name]?.includes(value))
        throw new Refusal(0, `The node has not applied the criterion ${name}`, "It may be empty.");
}

/** Why a search has found nothing, from the hints of all its pages. */
export class Hints {
  private best = new Map<string, api.Hints[0]>();

  add(page: { hints?: api.Hints }): void {
    for (const hint of page.hints ?? [])
      if (hint.rank > (this.best.get(hint.criterion)?.rank ?? -1)) this.best.set(hint.criterion, hint);
  }
  text(): string {
    return [...this.best.values()].map(hint => hint.text && ` ${hint.text}`).join("");
  }
}

/** A search pauses after this many further matches, or further examined messages. */
const matchesMax = 100,
  examinedMax = 200_000;
const typingPauseMs = 150;

export class MessageSearch {
  private progress = h("progress", { "aria-label": "Progress of the search" });
  private status = (<span role="status" />);
  private button = h("button", { type: "button", onClick: () => (this.running ? this.stop() : this.resume()) });
  readonly root = (<div class="filters scan">{[this.progress, this.status, this.button]}</div>);

  private query: Filter = {};
  private matches: api.MessageSeen[] = [];
  private startedAt = 0;
  private examined = 0;
  private total = 0;
  private unreadable = 0;
  private hints = new Hints();
  private next: string | null = ""; // null at the end of the queue
  private running?: symbol; // identifies the current run, so that a late response of another is dropped

  constructor(private show: (matches: api.MessageSeen[]) => void) {}

  start(query: Filter): void {
    this.query = query;
    this.startedAt = Date.now();
    this.examined = this.total = this.unreadable = 0;
    this.hints = new Hints();
    this.next = "";
    this.show((this.matches = []));
    this.resume();
  }

  stop(failure = ""): void {
    this.running = undefined;
    this.update(failure);
  }

  private async resume(): Promise<void> {
    const run = (this.running = Symbol()),
      matchesEnd = this.matches.length + matchesMax,
      examinedEnd = this.examined + examinedMax;
    this.update();
    await sleep(typingPauseMs);
    try {
      while (run === this.running) {
        const query = { ...this.query, limit: matchesEnd - this.matches.length, after: this.next! };
        const page = await askWithinRate<api.Messages>(admin("messages", query));
        if (run !== this.running) return;
        checkCriteria(this.query, page);
        this.examined += page.looked_at;
        this.unreadable += page.unreadable ?? 0;
        this.hints.add(page);
        this.total = Math.max(page.total, this.examined);
        this.next = page.next;
        this.matches.push(...page.messages);
        this.show(this.matches);
        if (!page.next || this.matches.length >= matchesEnd || this.examined >= examinedEnd) this.stop();
        else this.update();
      }
    } catch (error) {
      if (run === this.running) this.stop((error as Refusal).text);
    }
  }

  private update(failure = ""): void {
    const isFinished = this.next === null;
    const extent = isFinished
      ? `all ${many(this.examined, "message")}`
      : `${count(this.examined)} of ${many(this.total, "message")} so far`;
    const notes = unreadableText(this.unreadable) + (this.matches.length || this.running ? "" : this.hints.text());
    const result =
      this.next === ""
        ? ""
        : `Found ${count(this.matches.length)} in ${extent}, as of ${when(this.startedAt)}.${notes} `;
    say(this.status, result + (this.running ? "Searching…" : failure));
    say(this.button, this.running ? "Stop" : "Continue search");
    this.progress.value = this.examined / Math.max(1, this.total);
    this.progress.hidden = this.button.hidden = isFinished;
  }
}
