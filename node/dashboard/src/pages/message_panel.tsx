// The panel beside a list, with a message or the ending of a job. It follows its message until that has left the queue.
import { admin, afterActions, ask, isDenial, Refusal } from "../ask";
import type { admin as api } from "../api";
import { tell } from "../dialog";
import { h } from "../dom";
import { link, Part, type Place } from "../place";
import { jobEnding } from "./job_ending";
import { detail, detailTitle, messageLink } from "./message_detail";

/** Changes when the panel has to be drawn again. Ages and places in line would do so all the time. */
const stateOf = ({ queue, state, progress_json, last_error, parts, reasons }: api.Why): string =>
  JSON.stringify([
    queue,
    state,
    progress_json,
    last_error,
    parts,
    reasons.map(r => [r.reason, r.reason.includes("rate") || r.until]),
  ]);

export class MessagePanel {
  readonly root = (<aside class="detail" hidden={true} aria-label="Message" />);
  private state = ""; // of the message that is shown; empty if none is followed
  private messageId = ""; // once it is known, because finding Celery's id takes a scan
  private lastBody?: Element | null; // stays on the screen when its message cannot be shown any more
  private loads = 0; // only the latest is shown

  /** `rowOf` returns the list's row of a message that was found by `id`. */
  constructor(
    private at: Place,
    private account: string,
    private queue: string,
    private rowOf?: (why: api.Why, id: string) => api.MessageSeen | undefined,
  ) {
    this.root.addEventListener("keydown", event => event.key === "Escape" && this.close());
    at.keep(3, new Part(<i />), async () => void (this.state && (await this.load())));
    afterActions(at.end, () => (this.state &&= "changed"));
    if (at.get("open")) this.open(at.get("open"));
  }

  /** Takes every form of id. If the message has moved on, its current queue is opened. */
  async open(id: string): Promise<void> {
    this.at.set("open", id);
    this.state = this.messageId = "";
    this.root.hidden = false;
    this.root.replaceChildren(<p class="soft">Loading…</p>);
    await this.load(true);
  }

  openEnding(job: api.JobEnding): void {
    this.close();
    this.show(jobEnding(this.account, this.queue, job, this.close), true);
  }

  readonly close = (): void => {
    this.at.set("open", "");
    this.state = "";
    this.loads++;
    this.root.hidden = true;
  };

  private async load(isNew = false): Promise<void> {
    const { account, queue, close } = this,
      id = this.at.get("open"),
      number = ++this.loads;
    const isLatest = (): boolean => number === this.loads && !this.at.end.aborted;
    let content: HTMLElement,
      state = "",
      isMessage = false;
    try {
      const why = await ask<api.Why>(admin("why", { account, queue, id: this.messageId || id })),
        holder = <a href={messageLink(account, why)}>{why.queue}</a>;
      if (!isLatest() || stateOf(why) === this.state) return;
      if (why.ending && why.ending.state !== "dead") {
        content = jobEnding(account, queue, why.ending, close);
        content.append(<p>Another message with this id is in {holder}.</p>);
      } else if (why.queue === queue) {
        content = await detail(account, why, this.rowOf?.(why, id), close);
        state = stateOf(why);
        isMessage = true;
        if (isLatest()) this.messageId = why.id;
      } else if (isNew) {
        close(); // or Back would lead forward again
        location.hash = messageLink(account, why);
        return tell(`The message is now in ${account}/${why.queue}`);
      } else {
        content = h("div", null, detailTitle(id, close), <p>The message is now in {holder}.</p>);
      }
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (isLatest() && error.status === 404 && this.messageId && this.messageId !== id) {
        this.messageId = "";
        return this.load(); // Celery's retry is another message
      }
      content = this.absence(id, error);
      if (!isDenial(error)) state = "unknown";
    }
    if (!isLatest()) return;
    this.state = state;
    if (isNew || isMessage) this.lastBody = null;
    else this.lastBody ??= this.root.querySelector(".content");
    if (this.lastBody) content.append(h("div", { class: "old" }, <b>Body, as last loaded</b>, this.lastBody as Node));
    this.show(content, isNew);
  }

  private absence(id: string, error: Refusal): HTMLElement {
    const { account, queue, close } = this,
      { ending, task_result, partial = [] } = error.problem as Partial<api.Problem>;
    const linkTo = (holder: string, query: Record<string, string>, text: string): HTMLElement => (
      <p>
        <a href={link(["queue", account, holder, "messages"], query)}>{text}</a>
      </p>
    );
    const explanation = [
      <p>{error.message}</p>,
      ...partial.map(holder => linkTo(holder, { meta: `task-id=${id}` }, `Search all of ${holder}`)),
    ];
    if (ending) return jobEnding(account, queue, ending, close, task_result ?? null, partial[0] && explanation);
    return (
      <div>
        {detailTitle(id, close)}
        {explanation}
        {task_result && linkTo(task_result.queue, { open: id }, "Show the result")}
      </div>
    );
  }

  private show(content: HTMLElement, isNew: boolean): void {
    const takesFocus = isNew || this.root.contains(document.activeElement);
    this.root.hidden = false;
    this.root.replaceChildren(content);
    if (takesFocus) this.root.querySelector("button")?.focus({ preventScroll: true });
    if (isNew) this.root.scrollIntoView({ block: "nearest" }); // on narrow screens it is above the list
  }
}
