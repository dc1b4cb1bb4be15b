// Redrives, retries, releases or deletes many messages, after a preview of them. The preview collects the ids and their
// stamps, so a message that arrives or is replaced afterwards is left alone.
import { admin, ask, askWithinRate, queuePath, Refusal, sleep } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, type Question } from "../dialog";
import { h, say } from "../dom";
import { quantityIn, textField } from "../fields";
import { checkReference, resolveName } from "../forms/references";
import { inQueueOrder, messageKey, refsOf, stampedIds, type MessageRef } from "../queue_order";
import { age, count, many } from "../text";
import { kindsText } from "./kinds";
import { checkCriteria, unreadableText, type Filter } from "./message_search";

/** Messages of one queue: those with the `ids`, or else those that match the `filter`. */
export interface Selection {
  account: string;
  queue: string;
  ids?: string[];
  stamps?: string[];
  isUnsorted?: boolean; // the ids may not be in the queue's order
  hasMore?: boolean; // than the ids, or than taskSize
  filter?: Filter;
  /** Their number, if one redrive task can apply the filter by itself. Such a task needs no open page. */
  taskSize?: number;
}
/** What one request handles. */
type Batch = Selection & { size: number; newest?: number };
type Verb = "Move" | "Retry" | "Release" | "Run" | "Delete";
type RetryMode = { worker?: string; run_now?: true };
type Collected = { batches: Batch[]; isCutShort?: boolean };

const batchMax = 100, // the longest ids fit into a request with their stamps
  previewMax = 100_000,
  pollMs = 300,
  samplesMax = 3,
  kindsMax = 5;

const anySkipReason = "hidden, gone, replaced, without a source, behind others of a FIFO group, or their id is in use";

/** A task only counts what it skips. A dry run of the same request finds out whether FIFO groups were the cause. */
async function explainSkipped(path: string, body: object): Promise<string> {
  const request = { method: "POST", body: { ...body, dry_run: true } } as const;
  const forecast = await askWithinRate<native.RedriveForecast>(`${path}/~redrive`, request).catch(() => undefined);
  const groups = forecast?.blocked_groups?.map(blocked => blocked.group).join(", ");
  return groups ? `earlier messages of the FIFO group ${groups} must be moved too, or deleted` : anySkipReason;
}

function byQueue(selections: Selection[]): Selection[][] {
  const nameOf = ({ account, queue }: Selection): string => `${account}/${queue}`;
  return [...new Set(selections.map(nameOf))].map(name => selections.filter(other => nameOf(other) === name));
}

function batchesOf({ account, queue }: Selection, messages: MessageRef[]): Batch[] {
  const batches: Batch[] = [];
  for (let at = 0; at < messages.length; at += batchMax) {
    const part = messages.slice(at, at + batchMax);
    batches.push({ account, queue, ...stampedIds(part), size: part.length });
  }
  return batches;
}

class BulkAction {
  private status = (<p role="status">Counting…</p>);
  private digest = (<div class="soft" />);
  private closed = new AbortController();
  private batches: Batch[] = [];
  private total = 0;
  private claimed = 0;
  private deferred = 0;
  private unreadable = 0;
  private kinds = new Map<string, number>();
  private workers = new Map<string, number>(); // the seconds since each was last heard
  private samples: api.MessageSeen[] = [];
  private isComplete = true;
  private done = 0;
  private skipped = 0;

  /** Shows the preview above the question's text. Closing the dialog stops the action. */
  confirm(verb: Verb, selections: Selection[], question: Question): Promise<boolean> {
    return confirm({
      ...question,
      button: `${verb} messages`,
      text: [this.status, this.digest, question.text && <p>{question.text}</p>],
      preview: this.preview(verb, selections),
      isStoppable: true,
    }).finally(() => this.closed.abort());
  }

  /** Returns the text of the button. */
  private async preview(verb: Verb, selections: Selection[]): Promise<string> {
    if (verb === "Move" && selections[0].taskSize) return this.previewTask(selections[0]);
    for (const parts of byQueue(selections)) {
      const needsSorting = verb === "Move" && (parts.length > 1 || parts[0].isUnsorted);
      if (needsSorting) this.add(await this.collectInOrder(parts));
      else for (const part of parts) this.add((await this.collect(part)).batches);
    }
    say(
      this.status,
      `${many(this.total, "message")} selected.` +
        (this.claimed && verb !== "Release" ? ` Workers have claimed ${count(this.claimed)} of them.` : "") +
        (this.deferred && verb === "Run" ? ` Scheduled for later, without a failure: ${count(this.deferred)}.` : "") +
        unreadableText(this.unreadable) +
        (this.isComplete ? "" : " There may be more; repeat this for the rest."),
    );
    this.showDigest();
    return this.total ? `${verb} ${many(this.total, "message")}` : "";
  }

  async remove(): Promise<string> {
    let copied = 0;
    await this.eachBatch("Deleted", async ({ account, queue, ids, stamps, newest }) => {
      const request = { method: "POST", body: { account, queue, ids, stamps, newest } } as const;
      const result = await askWithinRate<api.MessagesDeleted>(admin("messages/delete"), request);
      this.done += result.removed;
      copied += result.copies_remain ?? 0;
      this.skipped += result.skipped;
    });
    const copies = copied ? `; subscriptions still deliver their copies of ${count(copied)}` : "";
    return this.summary("Deleted", "gone or replaced") + copies;
  }

  async retry(verb: string, skipReasons: string, mode: RetryMode = {}): Promise<string> {
    let refused = 0;
    await this.eachBatch(verb, async ({ account, queue, ids, stamps, newest }) => {
      const request = { method: "POST", body: { account, queue, ids, stamps, newest, ...mode } } as const;
      const result = await askWithinRate<api.MessagesRetried>(admin("messages/retry"), request);
      this.done += result.retried;
      this.skipped += result.skipped + result.refused;
      refused += result.refused;
    });
    return this.summary(verb, refused ? "the queue has require_receipt" : skipReasons);
  }

  async move(target: string, max_per_second: number): Promise<string> {
    const needsNoPage = this.batches.length === 1 && !this.batches[0].ids;
    let skipReasons = anySkipReason;
    await this.eachBatch("Moved", async ({ account, queue, ids, stamps, filter }) => {
      const path = queuePath(account, queue),
        to = target ? (await resolveName(account, "target", target)).name : null,
        body = { ...(ids ? { ids, stamps } : filter), to, max_per_second };
      const task = await askWithinRate<native.Task>(`${path}/~redrive`, { method: "POST", body, retry: "with key" });
      if (needsNoPage) return;
      const isExplained = this.skipped > 0;
      await this.follow(`${path}/~tasks/${task.task}`, task);
      if (this.skipped && !isExplained) skipReasons = await explainSkipped(path, body);
    });
    if (needsNoPage) return "Moving the messages";
    return this.summary("Moved", skipReasons);
  }

  private showDigest(): void {
    const kinds = [...this.kinds].map(([kind, count]) => ({ kind, count })).sort((a, b) => b.count - a.count);
    const shown = kinds.slice(0, kindsMax),
      others = this.total - shown.reduce((sum, one) => sum + one.count, 0),
      rest = others > 0 ? `, and ${count(others)} of another or no kind` : "";
    if (shown.length) this.digest.append(<p>{`Kinds: ${kindsText(shown)}${rest}`}</p>);
    for (const [name, heard] of this.workers)
      this.digest.append(<p>{`${name} was last heard ${age(heard, true)} ago.`}</p>);
    const lines = this.samples.map(m => <li>{`${m.kind ?? m.task ?? m.id}: ${m.arguments ?? m.preview ?? m.id}`}</li>);
    this.digest.append(<ul class="samples mono">{lines}</ul>);
  }

  private previewTask(selection: Selection): string {
    this.add([{ ...selection, size: selection.taskSize! }]);
    const size = `${selection.hasMore ? "At least " : ""}${many(this.total, "message")}`;
    say(this.status, `${size} now. New arrivals are included, up to the start of the redrive.`);
    return "Move all messages";
  }

  private add(batches: Batch[]): void {
    for (const batch of batches) {
      if (batch.size) this.batches.push(batch);
      this.total += batch.size;
    }
  }

  private async collect(selection: Selection): Promise<Collected> {
    const { ids, stamps } = selection;
    const found = ids ? { batches: batchesOf(selection, refsOf({ ids, stamps })) } : await this.scan(selection);
    if (selection.hasMore || found.isCutShort) this.isComplete = false;
    return found;
  }

  /** Merges selections from one queue. It ends with a part that was cut short, so that none overtakes its rest. */
  private async collectInOrder(parts: Selection[]): Promise<Batch[]> {
    const lists: MessageRef[][] = [],
      cuts = new Set<string>();
    for (const part of parts) {
      const { batches, isCutShort } = await this.collect(part);
      const messages = batches.flatMap(({ ids = [], stamps }) => refsOf({ ids, stamps }));
      if (isCutShort && messages.length) cuts.add(messageKey(messages.at(-1)!));
      lists.push(messages);
    }
    say(this.status, "Reading the queue's order…");
    const sorted = await inQueueOrder(parts[0], lists.flat(), this.closed.signal);
    const cut = sorted.findIndex(message => cuts.has(messageKey(message)));
    return batchesOf(parts[0], cut < 0 ? sorted : sorted.slice(0, cut + 1));
  }

  private async scan({ account, queue, filter = {} }: Selection): Promise<Collected> {
    const batches: Batch[] = [];
    for (let after = "", examined = 0, total = this.total; total < previewMax && !this.closed.signal.aborted;) {
      const query = { account, queue, ...filter, samples: samplesMax - this.samples.length, after };
      const page = await askWithinRate<api.Selection>(admin("selection", query));
      checkCriteria(filter, page);
      for (const one of page.kinds ?? []) this.kinds.set(one.kind, (this.kinds.get(one.kind) ?? 0) + one.count);
      for (const { name, heard_s } of page.workers ?? [])
        this.workers.set(name, Math.min(heard_s, this.workers.get(name) ?? heard_s));
      this.samples.push(...(page.samples ?? []));
      this.unreadable += page.unreadable ?? 0;
      batches.push({ account, queue, ...page, size: page.ids.length });
      this.claimed += page.claimed;
      this.deferred += page.deferred ?? 0;
      total += page.ids.length;
      examined += page.looked_at;
      say(this.status, `Counting: ${count(total)} in ${count(examined)} of ${many(page.total, "message")}…`);
      if (!page.next) return { batches };
      after = page.next;
    }
    return { batches, isCutShort: true };
  }

  /** After a failure, the dialog's button continues with the batch that failed. */
  private async eachBatch(verb: string, handle: (batch: Batch) => Promise<void>): Promise<void> {
    while (this.batches.length && !this.closed.signal.aborted) {
      await handle(this.batches[0]);
      this.batches.shift();
      this.showProgress(verb, this.done);
    }
  }

  /** A queue runs one task at a time. Closing the dialog cancels it. */
  private async follow(path: string, task: native.Task): Promise<void> {
    while (task.state === "running") {
      this.showProgress("Moved", this.done + task.moved);
      if (this.closed.signal.aborted) await ask(path, { method: "DELETE" });
      await sleep(pollMs);
      task = await askWithinRate<native.Task>(path);
    }
    this.done += task.moved;
    if (task.state === "failed") throw new Refusal(0, `Failed after ${many(this.done, "message")}`, task.error ?? "");
    this.skipped += task.skipped + task.failed;
    if (task.state === "cancelled") this.closed.abort();
  }

  private showProgress(verb: string, done: number): void {
    say(this.status, `${verb} ${count(done)} of ${many(this.total, "message")}. Keep this page open.`);
  }

  private summary(verb: string, skipReasons: string): string {
    return (
      `${verb} ${many(this.done, "message")}` +
      (this.skipped ? `; ${count(this.skipped)} skipped (${skipReasons})` : "") +
      (this.closed.signal.aborted ? "; then cancelled" : "")
    );
  }
}

export function redriveDialog(subject: string, selections: Selection[]): Promise<boolean> {
  const action = new BulkAction(),
    to = textField("to", "", "the queue that each came from"),
    speed = textField("max_per_second", "100");
  checkReference(to, "target", selections[0].account);
  return action.confirm("Move", selections, {
    title: `Redrive ${subject}`,
    form: [<label>Move to{to}</label>, <label>Messages per second{speed}</label>],
    order: () => action.move(to.value.trim(), quantityIn(speed, "count", "Messages per second")),
  });
}

/** A filter has one state, so `backoff` may replace only a state that includes it. Any other has no job to retry. */
function onlyBackOff(selection: Selection): Selection {
  const state = String(selection.filter?.state ?? "backoff");
  if (!["delayed", "retrying", "backoff"].includes(state)) return { ...selection, ids: [] };
  return { ...selection, filter: { ...selection.filter, state: "backoff" } };
}

export function retryDialog(subject: string, selections: Selection[]): Promise<boolean> {
  const action = new BulkAction(),
    inBackOff = selections.map(onlyBackOff);
  return action.confirm("Retry", inBackOff, {
    title: `Retry ${subject}`,
    text: "Only the jobs that wait in back-off are retried.",
    order: () => action.retry("Retried", "gone, changed or not in back-off"),
  });
}

/** Each selection's filter names the same worker. The node releases only the jobs that this worker still holds. */
export function releaseDialog(subject: string, selections: Selection[]): Promise<boolean> {
  const action = new BulkAction(),
    worker = String(selections[0].filter!.worker);
  const warning =
    "Other workers will receive these jobs at once. If this worker is alive, they run twice. " +
    "A release uses an attempt, so a job on its last attempt becomes a dead letter.";
  return action.confirm("Release", selections, {
    title: `Release ${subject}`,
    danger: true,
    text: warning,
    order: () => action.retry("Released", "no longer held by this worker", { worker }),
  });
}

/** A filter keeps a state of its own. The node then skips the messages that are not delayed. */
function onlyDelayed(selection: Selection): Selection {
  return { ...selection, filter: { state: "delayed", ...selection.filter } };
}

export function runNowDialog(subject: string, selections: Selection[]): Promise<boolean> {
  const action = new BulkAction();
  const note =
    "Delayed jobs run now, whenever they were due, unless they wait for parts. " +
    "A Celery worker of 0.8.0 or earlier postpones them again.";
  return action.confirm("Run", selections.map(onlyDelayed), {
    title: `Run ${subject} now`,
    text: note,
    order: () => action.retry("Ended the delay of", "gone, changed, not delayed, or waiting for parts", { run_now: true }),
  });
}

export function deleteDialog(subject: string, selections: Selection[]): Promise<boolean> {
  const action = new BulkAction();
  return action.confirm("Delete", selections, {
    title: `Delete ${subject}`,
    danger: true,
    text: "This cannot be undone.",
    order: () => action.remove(),
  });
}
