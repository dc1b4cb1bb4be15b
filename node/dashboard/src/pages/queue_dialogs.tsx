import { admin, answer, ask, queuePath, sentText, sleep } from "../ask";
import type { admin as api, native } from "../api";
import { confirm } from "../dialog";
import { h, say } from "../dom";
import { purgeNote } from "../endings";
import { attributesIn, durationIn, flag, linesIn, textArea, textField } from "../fields";
import { topicName } from "../names";
import { burrow } from "../place";
import { age, count, many } from "../text";

export function put(path: string, full: string, isTopic: boolean) {
  const body = (<textarea rows={5} aria-label="Body" value={'{"hello": "world"}'} />) as HTMLTextAreaElement,
    type = (
      <select aria-label="Type">
        {["application/json", "text/plain; charset=utf-8"].map(t => (
          <option>{t}</option>
        ))}
      </select>
    ) as HTMLSelectElement;
  const delay = (<input type="text" name="hide" value="0" aria-label="Delay" />) as HTMLInputElement;
  const meta = textArea("meta", "", "one NAME=VALUE per line", 2),
    group = textField("group", "", "", /\.fifo(:topic)?$/.test(full)),
    verb = isTopic ? "Publish" : "Send";
  return confirm({
    title: `${verb} a message to ${topicName(full)}`,
    button: `${verb} message`,
    text: isTopic
      ? "Each subscription whose filter matches gets a copy."
      : "Workers receive this message like any other.",
    form: (
      <div class="form">
        <label>Body{body}</label>
        <label>Type{type}</label>
        <label>Attributes{meta}</label>
        <div class="pair">
          <label>Group{group}</label>
          {!isTopic && <label>Delay (such as 30, 5m or 2h){delay}</label>}
        </div>
      </div>
    ),
    line: () =>
      burrow(
        ...(isTopic ? ["topic", "publish"] : ["queue", "put"]),
        full,
        body.value,
        "--type",
        type.value,
        ...flag("group", group.value),
        ...linesIn(meta).flatMap(line => flag("meta", line)),
        ...flag("hide", delay.value === "0" ? "" : delay.value.trim()),
      ),
    order: async () => {
      // Sent as a batch of one: ~messages would read a JSON body as a batch itself.
      const response = await answer(`${path}/~messages${isTopic ? "?publish=true" : ""}`, {
        method: "POST",
        retry: "with key",
        body: {
          atomic: true,
          messages: [
            {
              body: body.value,
              content_type: type.value,
              hide: durationIn(delay, "Delay"),
              meta: attributesIn(meta),
              group: group.value || undefined,
            },
          ],
        },
      });
      return sentText(response, `Sent 1 message to ${topicName(full)}`);
    },
  });
}

/** Waits briefly, so that the page then shows the result. The queue's page follows a longer purge. */
async function endOfPurge({ account, queue, task }: api.PurgeTask): Promise<api.PurgeTask | undefined> {
  for (const until = Date.now() + 3000; Date.now() < until; await sleep(200)) {
    const now = (await ask<api.Purges>(admin("purge", { account, queue }))).tasks.find(one => one.task === task);
    if (now?.state !== "running") return now;
  }
}

/** All, or what is older than a while: that goes in steps on the server, which first says how many. */
export async function purgeDialog(account: string, queue: string) {
  const full = `${account}/${queue}`,
    older = h("input", { type: "text", name: "age", placeholder: "2d", "aria-label": "Older than", onInput: preview });
  const said = <p>…</p>;
  const request = () => ({ account, queue, older_than_s: durationIn(older, "Older than") });

  /** The texts of the dialog and of its button. */
  async function forecast(): Promise<[string, string]> {
    const body = { ...request(), dry_run: true },
      found = await ask<api.PurgeBegun>(admin("purge"), { method: "POST", body }),
      stats = await ask<native.Stats>(`${queuePath(account, queue)}/~stats`),
      messages = `${found.exact ? "" : "at least "}${many(found.messages!, "message")}`,
      action = body.older_than_s
        ? `Delete ${messages} older than ${age(body.older_than_s, true)} from ${full}.`
        : `Delete all messages from ${full} (${messages}).`,
      claimed = found.claimed ? ` Workers have claimed ${count(found.claimed)} of them.` : "";
    return [`${action}${claimed} This cannot be undone.${purgeNote([stats])}`, `Delete ${messages}`];
  }
  function show([text, label = "Delete messages"]: string[]): void {
    say(said, text);
    const button = said.closest("form")?.querySelector(".danger");
    if (button) say(button, label);
  }
  async function preview(): Promise<void> {
    const typed = older.value;
    show(["…"]); // the previous count was for another age
    const texts = await forecast().catch((error: Error) => [error.message]);
    if (typed === older.value) show(texts);
  }
  setTimeout(preview);
  await confirm({
    title: `Purge ${full}`,
    button: "Delete messages",
    danger: true,
    name: full,
    text: said,
    form: <label>Only messages older than (such as 1h or 2d; leave empty for all){older}</label>,
    line: () => burrow("queue", "purge", full, ...flag("older-than", older.value.trim())),
    order: async () => {
      const begun = await ask<api.PurgeBegun>(admin("purge"), { method: "POST", body: request(), retry: "never" });
      const ended = await endOfPurge(begun.task!).catch(() => undefined);
      return ended?.state === "done"
        ? `Deleted ${many(ended.removed, "message")} from ${full}`
        : `Task ${begun.task!.task} has begun to delete ${many(begun.messages!, "message")} from ${full}`;
    },
  });
}
