// One message beside the list. It is only read, so nothing is claimed.
import { admin, answer, ask, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, perform } from "../dialog";
import { h } from "../dom";
import { may, me } from "../me";
import { command, link } from "../place";
import { stampedIds } from "../queue_order";
import { age, count, full, many, size, when, word } from "../text";
import { redriveDialog, runNowDialog } from "./bulk";
import { retryGroup } from "./held_groups";
import { jobParts } from "./job_parts";
import { button } from "./list_controls";
import { body } from "./message_body";

export const textMax = 1024 * 1024;

export const hiddenWhy = (account: string) =>
  `Message bodies are hidden from operators (dashboard.bodies), and so are kinds. Use a key for ${account} to read them.`;

export const messageLink = (account: string, { queue, id }: { queue: string; id: string }): string =>
  link(["queue", account, queue, "messages"], { open: id });

export const detailTitle = (title: string, close: () => void): HTMLElement => (
  <div class="title">
    <h2 class="mono">{title}</h2>
    <button type="button" class="quiet" aria-label="Close" onClick={close}>
      ×
    </button>
  </div>
);

type Fact = [term: string, text: string | false | null | undefined];
export const factList = (facts: Fact[]): HTMLElement => (
  <dl>{facts.map(([term, text]) => text && [<dt>{term}</dt>, <dd>{text}</dd>])}</dl>
);

export const errorFact = (error?: api.LastError | null): Fact => [
  "Last error",
  error && `${error.text} (${when(error.at)})`,
];

/** In words, what keeps a message back; the first is what hides it. */
function reasons({ reasons: all, exact, taken_per_second: pace, dead_letter, dead_because }: api.Why): string[] {
  const until = (at: string | null) =>
    at ? `${when(at)}, in ${age((Date.parse(at) - Date.now()) / 1000, true)}` : "–";
  const words: Record<api.Why["reasons"][0]["reason"], (r: api.Why["reasons"][0]) => string> = {
    claimed: r =>
      `A worker has claimed this message until ${until(r.until)}. ` +
      `It has been claimed ${r.count === 1 ? "once" : `${count(r.count)} times`}.`,
    delayed: r => `This message is delayed until ${until(r.until)}.`,
    parts: () => "This job waits for its parts.",
    backoff: r => `This message is in back-off until ${until(r.until)}, after ${many(r.count!, "attempt")}.`,
    rate: r =>
      `The queue's rate of ${many(r.count!, "message")} per ${age(r.period!, true)} is used up. ` +
      `The next message is due ${when(r.until!)}.`,
    expires_first: r => `This message will expire before it is due: ${until(r.until)}.`,
    taking_paused: () => "Takes from this queue are paused.",
    claimed_max: r => `Workers have reached the limit of ${many(r.count!, "claimed message")}.`,
    nobody_takes: () => "No worker has taken a message from this queue in the last minute.",
    group_claimed: r => `This message is behind ${r.message} in its group, which is claimed until ${until(r.until)}.`,
    group_delayed: r => `This message is behind ${r.message} in its group, which is delayed until ${until(r.until)}.`,
    group_parts: r => `This message is behind ${r.message} in its group, which waits for its parts.`,
    group_held: r => `The group ${r.group} is held until ${until(r.until)}, because a job was released with a delay.`,
    group_rate: r =>
      `The group ${r.group} has used its rate of ${many(r.count!, "message")} per ${age(r.period!, true)}. ` +
      `Its next message is due ${when(r.until!)}.`,
    group_turns: r => `This message's group is served in turn with ${many(r.count!, "other group")}.`,
    others_first: r =>
      `${exact ? "" : "At least "}${many(r.count!, "message")} ${r.count === 1 ? "is" : "are"} ahead of this one` +
      (pace
        ? `: ${r.count! < pace ? "less than a second" : `about ${age(r.count! / pace, true)}`} at the current rate.`
        : "."),
  };
  if (!dead_letter)
    return all.length
      ? all.map(r => words[r.reason](r))
      : ["Nothing is blocking this message. The next worker will receive it."];
  // A dead letter waits for a redrive, so its place in line matters only if its queue has workers.
  const relevant = all.filter(r => pace || !["nobody_takes", "others_first", "group_turns"].includes(r.reason));
  return [
    `This message is a dead letter. It left ${dead_letter.queue} (${when(dead_letter.at)}), ` +
      `because ${dead_because ?? `of the reason ${dead_letter.reason}`}. A redrive returns it.`,
    ...relevant.map(r => words[r.reason](r)),
  ];
}

const curl = (path: string, flags = ""): string =>
  `curl ${flags}${me.auth !== "none" ? '-H "Authorization: Bearer $KEY" ' : ""}` +
  word(new URL(`../${path}`, location.href).href);

/** Reads the state again, because a worker may have claimed the message since it was opened. */
async function makeVisible(account: string, { queue, id }: api.Why, path: string, etag: string): Promise<void> {
  const release = async (): Promise<string> => {
    await ask(`${path}?hide=0`, { method: "POST", match: etag });
    return `${account}/${queue}/${id} is now visible`;
  };
  const { state } = await ask<api.Why>(admin("why", { account, queue, id }));
  if (state !== "claimed") return perform(release);
  await confirm({
    title: `Make ${id} visible`,
    button: "Run it again",
    danger: true,
    text: "A worker has claimed this job, and may still be running it. The next worker will start a second copy.",
    line: () => curl(`${path}?hide=0`, "-X POST "),
    order: release,
  });
}

export async function detail(account: string, why: api.Why, row: api.MessageSeen | undefined, close: () => void) {
  const { queue, id } = why,
    one = `${queuePath(account, queue)}/${encodeURIComponent(id)}`,
    name = `${account}/${queue}/${id}`;
  const seen =
      row ??
      (await ask<api.Messages>(admin("messages", { account, queue, id, limit: 200 }))).messages.find(m => m.id === id),
    whole = me.bodies && (seen?.size ?? 0) <= textMax;
  const got = await answer(`${one}?detail=${whole ? "full" : "attributes"}`),
    m = (await got.json()) as native.MessageFull,
    etag = got.headers.get("etag") ?? "";
  const from = why.dead_letter,
    failure = why.last_error,
    claims = whole ? m : (seen ?? m);
  // Ending the delay of a waiting parent would make it send its parts again.
  const hasDelay = m.hide > 0 && !why.parts?.waiting;
  const kind = why.kind ?? seen?.task;
  const leadingFacts: Fact[] = [
    ["Id", why.task_id ?? (kind && id)],
    ["Arguments", seen?.arguments],
    ["Parts", why.parts?.summary],
    errorFact(failure),
    ["Failed attempt", !!why.failed_attempt && count(why.failed_attempt)],
    ["Worker", why.worker],
    ["Running for", why.running_s != null && age(why.running_s, true)],
  ];
  const facts: Fact[] = [
    ["Message id", why.task_id && id],
    ["Type", seen?.type ?? m.content_type],
    ["Created", full(claims.created)],
    ["Expires", claims.expires === null ? "never" : full(claims.expires)],
    ["Claims", count(claims.claims) + (claims.claims_total > claims.claims ? `, ${claims.claims_total} in total` : "")],
    ["First claimed", seen?.first_claimed && full(seen.first_claimed)],
    ["Hidden for", hasDelay && age(m.hide, true)],
    ["Task", seen?.task !== kind && seen?.task],
    ["Released because", why.release_reason],
    ["Progress", why.progress_json],
    ["Part", why.part != null && String(why.part)],
    ["Group", m.group],
    ...Object.entries(m.meta ?? {}),
    ["Trace", m.trace?.traceparent],
    ["Dead letter", from && `from ${from.queue}, ${from.reason}, ${when(from.at)}`],
  ];
  const remove = () =>
    confirm({
      title: `Delete ${id}`,
      button: "Delete message",
      danger: true,
      text: `${name} will be deleted permanently.${hasDelay ? " A worker may have claimed it." : ""}`,
      line: () => curl(one, "-X DELETE "),
      order: async () => {
        await ask(one, { method: "DELETE", match: etag });
        close();
        return `Deleted ${name}`;
      },
    });
  const release = () => makeVisible(account, why, one, etag);
  const act = (dialog: typeof redriveDialog) => async (): Promise<void> => {
    if (await dialog(name, [{ account, queue, ...stampedIds([{ id, stamp: seen?.stamp }]) }])) close();
  };
  // If Celery's task is only made visible, its worker postpones it again, unless it was in back-off.
  const isDelayedTask = !!why.task_id && why.state === "delayed" && !why.reasons.some(r => r.reason === "backoff");
  const heldGroup = why.reasons.find(r => r.reason === "group_held")?.group;
  const retry = () => retryGroup(account, queue, heldGroup!).then(isDone => isDone && close());
  return (
    <div>
      {detailTitle(kind ?? id, close)}
      {factList(leadingFacts)}
      <div class="why">
        <b>Delivery status</b>
        {[...reasons(why), ...why.notes].map(text => (
          <p>{text}</p>
        ))}
        {why.copies.map(copy => (
          <p>
            Another copy is {copy.state} in <a href={messageLink(account, copy)}>{copy.queue}</a>.
          </p>
        ))}
      </div>
      {why.has_parts && (await jobParts(account, why))}
      <div class="actions">
        {me.bodies && (
          <a class="button" download={id} href={`../${one}?detail=body`}>
            Download
          </a>
        )}
        {may("manage") && hasDelay && isDelayedTask && button("Run now…", act(runNowDialog))}
        {may("take") && hasDelay && !isDelayedTask && (
          <button type="button" onClick={release}>
            Make visible
          </button>
        )}
        {may("manage") && from && button("Redrive…", act(redriveDialog))}
        {may("manage") && heldGroup && button("Retry group…", retry)}
        {may("take") && [
          (me.bodies || hasDelay) && <i class="apart" />,
          <button type="button" class="danger" onClick={remove}>
            Delete…
          </button>,
        ]}
      </div>
      {why.stack && (
        <div class="body stack" tabIndex={0}>
          <b>{failure?.text}</b>
          <pre>{why.stack}</pre>
        </div>
      )}
      {whole && seen?.masked ? (
        <details class="content">
          <summary>Show the body, which may have arguments that its sender has masked</summary>
          {body(m)}
        </details>
      ) : whole ? (
        <div class="content">{body(m)}</div>
      ) : (
        <p>{me.bodies ? `The body is too large to display (${size(seen!.size)}).` : hiddenWhy(account)}</p>
      )}
      {factList(facts)}
      {me.bodies && command(curl(`${one}?detail=body`))}
    </div>
  );
}
