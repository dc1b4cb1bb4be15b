// The dialog that creates or edits a schedule, with a preview of its next runs.
import { admin, answer, ask, Refusal, unlessMissing } from "../ask";
import type { admin as api, native } from "../api";
import { confirm } from "../dialog";
import { h } from "../dom";
import { attributesIn, choice, durationIn, flag, invalidField, linesIn, nameIn, textArea, textField } from "../fields";
import { topicName } from "../names";
import { burrow } from "../place";
import "../shared";
import { age, zone } from "../text";

function inZone(at: number, timeZone?: string): string {
  try {
    return new Date(at).toLocaleString("en-GB", { dateStyle: "full", timeStyle: "long", timeZone });
  } catch {
    return new Date(at).toUTCString(); // the node knows a zone that this browser does not
  }
}

function timingFields(stored?: native.Schedule) {
  const kind = choice("kind", { cron: "By a cron expression", every: "At an interval" }, stored?.every ? "every" : ""),
    cron = textField("cron", stored?.cron ?? "0 9 * * MON-FRI"),
    timeZone = textField("time_zone", stored?.time_zone ?? "UTC", "UTC"),
    every = textField("every", String(stored?.every ?? "15m"));
  const forCron = (
      <div class="pair">
        <label>Cron expression{cron}</label>
        <label>Time zone{timeZone}</label>
      </div>
    ),
    forInterval = <label>Interval (such as 90, 15m or 2h){every}</label>,
    preview = <div class="why preview" role="status" />;
  const isCron = () => kind.value === "cron";
  const value = () =>
    isCron()
      ? { cron: cron.value, time_zone: timeZone.value.trim() || undefined }
      : { every: durationIn(every, "Interval") };

  async function nextRuns(): Promise<[number[], string | undefined]> {
    if (isCron()) {
      const times = await ask<api.CronTimes>(admin("cron", value()));
      return [times.next.map(Date.parse), times.time_zone];
    }
    const interval = value().every ?? 0;
    if (interval < 10 || interval > 366 * 86400)
      throw new Refusal(0, "The interval must be 10 seconds to 366 days.", "");
    // An unchanged interval keeps its next due time.
    const first =
      stored?.every === interval && stored.next.length ? Date.parse(stored.next[0]) : Date.now() + interval * 1000;
    return [[0, 1, 2].map(n => first + n * interval * 1000), zone.local ? undefined : "UTC"];
  }
  let latest = 0;
  function update() {
    forCron.hidden = !isCron();
    forInterval.hidden = isCron();
    clearTimeout(latest);
    const timer = (latest = setTimeout(async () => {
      const lines = await nextRuns().then(
        ([times, where]) =>
          times.slice(0, 3).map(at => (
            <div>
              {inZone(at, where)} <span class="soft">in {age((at - Date.now()) / 1000)}</span>
            </div>
          )),
        (error: Error) => [<div data-tone="bad">{error.message}</div>],
      );
      if (timer === latest) preview.replaceChildren(<b>Next runs</b>, ...lines);
    }, 250));
  }
  kind.addEventListener("input", update);
  update();
  return {
    kind,
    value,
    form: <div onInput={update}>{[forCron, forInterval, preview]}</div>,
    words: () =>
      isCron() ? [...flag("cron", cron.value), ...flag("time-zone", timeZone.value)] : flag("every", every.value),
  };
}

/** What the form does not show, or the user does not touch, is sent back exactly as it was read. */
function messageFields(stored: native.ScheduledMessage) {
  const body = textArea("body", String(stored.body ?? ""), stored.body_base64 ? "binary; type to replace it" : "", 2),
    meta = textArea(
      "meta",
      Object.entries(stored.meta ?? {})
        .map(pair => pair.join("="))
        .join("\n"),
      "NAME=VALUE",
      2,
    ),
    type = textField("type", stored.content_type),
    group = textField("group", stored.group, "none");
  const untouched = { body: body.value, meta: meta.value };
  return {
    form: (
      <div class="pair">
        <label>Body{body}</label>
        <label>Attributes{meta}</label>
        <label>Content type{type}</label>
        <label>Group{group}</label>
      </div>
    ),
    value: (): native.ScheduledMessage => ({
      ...stored,
      ...(body.value !== untouched.body && { body: body.value, body_base64: undefined }),
      ...(meta.value !== untouched.meta && { meta: attributesIn(meta) }),
      content_type: type.value || undefined,
      group: group.value || undefined,
    }),
    words: () => [
      body.value,
      ...flag("type", type.value),
      ...flag("group", group.value),
      ...linesIn(meta).flatMap(line => flag("meta", line)),
      ...flag("ttl", String(stored.ttl ?? "")),
      ...flag("priority", String(stored.priority ?? "")),
    ],
  };
}

const conflict = "The schedule was changed or deleted while you were editing. Cancel to see how it is now.";

type Definition = Partial<Pick<native.Schedule, "cron" | "every" | "time_zone" | "message">> & { overlap: string };

/** What the form edits, as a text that is the same for a request and for the schedule that it has stored. */
function definitionOf(schedule?: Definition): string {
  if (!schedule) return "";
  const { cron, every, time_zone, overlap, message } = schedule,
    { meta, ...others } = message ?? {};
  const sorted = (fields: object = {}): unknown[] =>
    Object.entries(fields)
      .filter(([, value]) => value != null)
      .sort();
  return JSON.stringify([every || [cron?.trim(), time_zone ?? "UTC"], overlap, sorted(meta), sorted(others)]);
}

/** False if somebody else has changed the definition since it was `stored`. A pause is kept. */
async function putUnlessChanged(path: string, edited: Definition, stored?: native.Schedule): Promise<boolean> {
  for (let attempt = 0; attempt < 3; attempt++) {
    const read = await answer(`${path}?detail=full`).catch(unlessMissing),
      current: native.Schedule | undefined = await read?.json();
    if (definitionOf(current) === definitionOf(edited)) return true; // as after a lost response
    if (definitionOf(current) !== definitionOf(stored)) return false;
    const put = { method: "PUT", body: { ...edited, paused: current?.paused || undefined } } as const;
    try {
      await ask(path, { ...put, match: read?.headers.get("etag") ?? "", fields: read ? {} : { "If-None-Match": "*" } });
      return true;
    } catch (error) {
      // Until an upgrade is finalized, the node takes no conditions.
      if ((error as Refusal).problem.upgrade_pending) return ask(path, put).then(() => true);
      if ((error as Refusal).status !== 412) throw error;
    }
  }
  return false;
}

/** `owner` has ACCOUNT/QUEUE and the path of its schedules. Without `existing`, a schedule is created. */
export async function editSchedule(owner: { name: string; path: string }, existing?: string) {
  const pathOf = (name: string) => `${owner.path}/${encodeURIComponent(name)}`;
  const stored = existing ? await ask<native.Schedule>(`${pathOf(existing)}?detail=full`) : undefined;
  const name = textField("name", existing, "", true),
    overlap = choice("overlap", { allow: "Send another", skip: "Skip the run" }, stored?.overlap),
    timing = timingFields(stored),
    message = messageFields(stored?.message ?? { body: "{}", content_type: "application/json" });
  name.readOnly = !!existing;
  await confirm({
    title: existing ? `Edit the schedule ${existing}` : `New schedule for ${topicName(owner.name)}`,
    button: existing ? "Save schedule" : "Create schedule",
    form: (
      <div class="form">
        <div class="pair">
          <label>Name{name}</label>
          <label>Runs{timing.kind}</label>
        </div>
        {timing.form}
        {message.form}
        <label>If the previous message is still in the queue{overlap}</label>
      </div>
    ),
    line: () =>
      burrow(
        "schedule",
        "set",
        owner.name,
        name.value || "NAME",
        ...message.words(),
        ...timing.words(),
        ...flag("overlap", overlap.value === "skip" ? "skip" : ""),
      ),
    order: async () => {
      const saved = existing ?? nameIn(name);
      const edited = { ...timing.value(), message: message.value(), overlap: overlap.value };
      if (!(await putUnlessChanged(pathOf(saved), edited, stored)))
        throw existing
          ? new Refusal(412, conflict, "")
          : invalidField(name, "The name is taken", `Edit the schedule ${saved} instead.`);
      return `Saved the schedule ${saved}`;
    },
  });
}
