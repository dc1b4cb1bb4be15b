// The Subscriptions tab of a queue.
import { answer, ask, queuePath, randomText } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, order } from "../dialog";
import { h, Rows, say, tone } from "../dom";
import { parseExactly } from "../exact_json";
import { SubscriptionForm, type Subscription } from "../forms/subscription_form";
import { listedQueue, lostCopies, topicName } from "../names";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { count, full, many, rate, when, withPageTimes } from "../text";

interface Source {
  account: string;
  name: string; // ACCOUNT/QUEUE
  path: string; // of its list of subscriptions
  isTopic: boolean;
  listed?: api.Queue; // from the list of queues, which has the rates and verdicts
}

const pathOf = (source: Source, s: Subscription) => `${source.path}/${encodeURIComponent(s.id)}`;
const targetOf = (s: Subscription) =>
  s.url ?? (s.queue === "~hidden" ? "a hidden target" : `queue ${s.queue_arn ?? s.queue}`);
const deadLettersOf = (s: Subscription): string => `moved to queue ${s.dead_letter_arn ?? s.dead_letter}`;

function fateOfFailed(s: Subscription): string {
  if (s.dead_letter) return deadLettersOf(s);
  return s.format === "raw" && !s.max_backlog
    ? `moved to queue ${s.source.replace(/(\.fifo)?$/, "-dead$1")}`
    : "dropped";
}
const backlogOf = ({ backlog }: Subscription) => backlog.visible + backlog.delayed + backlog.claimed;

const showSecret = (secret: string, text: string) =>
  confirm({
    title: "New secret",
    button: "I have saved the secret",
    text: (
      <div>
        <p>{text} It will not be shown again.</p>
        {command(secret)}
      </div>
    ),
  });

async function readSubscriptions(source: Source): Promise<Subscription[]> {
  const list = parseExactly(await (await answer(source.path)).text())!;
  return list.children!.map(({ text, children }) => {
    const subscription: native.Subscription = JSON.parse(text);
    return { ...subscription, filter: subscription.filter && children!.find(field => field.name === "filter")!.text };
  });
}

/** Without `stored`, a subscription is created. */
async function edit(source: Source, stored?: Subscription): Promise<void> {
  const form = new SubscriptionForm(source.account, source.isTopic, stored);
  let secret: string | undefined;
  await confirm({
    title: `${stored ? "Edit the" : "New"} subscription to ${topicName(source.name)}`,
    button: `${stored ? "Save" : "Create"} subscription`,
    text: stored ? "It keeps its backlog." : "The target gets a copy of each message that is sent from now on.",
    form: form.root,
    line: () => burrow("subscription", stored ? "set" : "create", source.name, stored?.id ?? "", ...form.words()),
    order: async () => {
      const body = form.patch();
      const saved = await (stored
        ? ask<Subscription>(pathOf(source, stored), { method: "PATCH", body })
        : ask<Subscription>(source.path, { method: "POST", body, retry: "never" }));
      secret = saved.secret;
      return `${stored ? "Saved the subscription of" : "Subscribed"} ${targetOf(saved)}`;
    },
  });
  if (secret) await showSecret(secret, "The receiver needs this secret to verify the requests.");
}

async function rotate(source: Source, s: Subscription) {
  const body = { secret: `whsec_${randomText(32)}` }; // rotating to the current secret changes nothing
  let rotated: Subscription | undefined;
  await confirm({
    title: "Rotate the secret",
    button: "Rotate secret",
    text:
      `Requests to ${targetOf(s)} are signed with both the new and the current secret for the next 24 hours. ` +
      "If the current secret cannot be decrypted, only the new one signs; in that case, pause the webhook first.",
    line: () => burrow("subscription", "rotate", source.name, s.id),
    order: async () => {
      rotated = await ask<Subscription>(`${pathOf(source, s)}/~rotate`, { method: "POST", body });
    },
  });
  if (!rotated) return;
  const advice = rotated.previous_secret_expires
    ? "Give this secret to the receiver within 24 hours."
    : "Give this secret to the receiver now. The old secret cannot be decrypted, so it does not sign.";
  await showSecret(body.secret, advice);
}

const remove = (source: Source, s: Subscription) =>
  confirm({
    title: "Delete the subscription",
    button: "Delete subscription",
    danger: true,
    text: `This deletes the subscription of ${targetOf(s)} and its ${many(backlogOf(s), "undelivered message")}.`,
    line: () => burrow("subscription", "delete", source.name, s.id),
    order: async () => {
      await ask(pathOf(source, s), { method: "DELETE" });
      return `Deleted the subscription of ${targetOf(s)}`;
    },
  });

const resultOf = (attempt: native.DeliveryAttempt) =>
  attempt.status ? `HTTP ${attempt.status}` : (attempt.error ?? "no response");

const showAttempts = (source: Source, s: Subscription) =>
  confirm({
    title: "Recent attempts",
    button: "Send a test request",
    text: (
      <table aria-label={`Recent attempts of ${targetOf(s)}`}>
        <thead>
          <tr>
            {["Time", "Result", "Attempt", "Duration"].map((text, i) => (
              <th class={i < 2 ? "text" : ""} scope="col">
                {text}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {s.recent_attempts.map(attempt => (
            <tr>
              <td class="text">{when(attempt.time)}</td>
              <td class="text">{resultOf(attempt)}</td>
              <td>{count(attempt.attempt)}</td>
              <td>{`${count(attempt.duration_ms)} ms`}</td>
            </tr>
          ))}
        </tbody>
      </table>
    ),
    line: () => burrow("subscription", "test", source.name, s.id),
    order: async () => {
      const attempt = await ask<native.RecentAttempt>(`${pathOf(source, s)}/~test`, { method: "POST", body: {} });
      return `Test of ${targetOf(s)}: ${resultOf(attempt)} after ${count(attempt.duration_ms)} ms`;
    },
  });

const retry = (source: Source, s: Subscription) =>
  order(`${pathOf(source, s)}/~retry`, { method: "POST", body: {} }, `Retrying ${targetOf(s)}`);

/** The second line of a target: where failed messages go, and what ends soon. */
const notesOf = (s: Subscription) =>
  [
    s.url !== null && `${many(s.max_attempts ?? 0, "attempt")}, then ${fateOfFailed(s)}`,
    s.url === null && s.dead_letter && `${deadLettersOf(s)} if the target is missing`,
    s.filter && `filter on the ${s.filter_scope}: ${s.filter}`,
    s.format === "sns" && (s.envelope ? "SNS envelope" : "SNS, raw delivery"),
    s.ordered && "each group in order",
    s.rate && `at most ${count(s.rate)} per ${s.rate_period} s`,
    s.max_backlog && `backlog of at most ${count(s.max_backlog)}`,
    s.copy_arrivals && "copies arrivals",
    s.format === "zaqar" && "Zaqar format",
    s.expires && `expires ${full(s.expires)}`,
    s.previous_secret_expires && `old secret signs until ${full(s.previous_secret_expires)}`,
  ]
    .filter(Boolean)
    .join(" · ");

/** Several subscriptions can share a dead-letter queue. */
const lossesOf = (delivery: api.Queue): string =>
  [
    lostCopies(delivery) && `${count(lostCopies(delivery))} dropped`,
    delivery.dead && `${delivery.dead_letter_queue} holds ${many(delivery.dead, "message")}`,
  ]
    .filter(Boolean)
    .join(", ");

function row(source: Source, first: Subscription, deleted: () => void) {
  let s = first;
  // A URL is never a link: a tenant chose it, and an operator may be reading.
  const target = s.queue === null ? <span /> : <a href={link(["queue", source.account, s.queue])} />;
  const [notes, attemptTime, backlogParts, delivered, losses] = [0, 1, 2, 3, 4].map(() => <small />);
  const state = <span />,
    attempt = <span />,
    backlog = <a href={link(["queue", source.account, s.delivery_queue, "messages"])} />;
  const setPaused = (paused: boolean) =>
    order(pathOf(source, s), { method: "PATCH", body: { paused } }, `${paused ? "Paused" : "Resumed"} ${targetOf(s)}`);
  const toggle = <button type="button" onClick={() => setPaused(!s.paused)} />,
    attempts = <button type="button" hidden={s.url === null} onClick={() => showAttempts(source, s)} />,
    retrying = <button type="button" onClick={() => retry(source, s)} />,
    editing = <button type="button" onClick={() => edit(source, s)} />,
    rotating = <button type="button" hidden={s.url === null} onClick={() => rotate(source, s)} />,
    deleting = (
      <button type="button" class="danger" onClick={() => remove(source, s).then(done => done && deleted())} />
    );
  const name = (element: HTMLElement, text: string) => {
    say(element, text);
    element.setAttribute("aria-label", `${text} (${targetOf(s)})`);
  };
  const element = (
    <tr>
      <td class="text">
        {target}
        {notes}
      </td>
      <td class="text" data-label="State">
        {state}
        {delivered}
        {losses}
      </td>
      <td class="text" data-label="Last attempt">
        {attempt}
        {attemptTime}
      </td>
      <td data-label="Backlog">
        {backlog}
        {backlogParts}
      </td>
      <td>
        <div class="actions">
          {toggle}
          {retrying}
          {attempts}
          {editing}
          {rotating}
          {deleting}
        </div>
      </td>
    </tr>
  );
  const fill = (now: Subscription) => {
    s = now;
    const last = s.last_attempt;
    say(target, targetOf(s));
    say(notes, notesOf(s));
    const waiting = s.paused ? "paused" : s.confirmed === false ? "unconfirmed" : "";
    const delivery = source.listed?.deliveries?.find(d => d.queue === s.delivery_queue);
    say(state, waiting || (delivery?.health.label ?? "unknown"));
    tone(state, waiting ? "warn" : (delivery?.health.severity ?? "unknown"));
    state.title = delivery?.health.cause ?? "";
    say(attempt, last ? resultOf(last) : "–");
    const remark = last?.status && last.error ? `; ${withPageTimes(last.error)}` : "";
    say(attemptTime, last ? when(last.time) + remark : "");
    name(backlog, many(backlogOf(s), "message"));
    say(backlogParts, s.backlog.claimed ? `${count(s.backlog.claimed)} being sent or retried` : "");
    // After a Retry-After, the messages wait without being claimed.
    retrying.hidden = s.url === null || s.paused || !(s.backlog.claimed || (s.backlog.visible && s.failing_since));
    name(retrying, "Retry now");
    name(attempts, "Attempts…");
    name(toggle, s.paused ? "Resume" : "Pause");
    const rates = delivery?.per_second;
    say(delivered, rates ? `${rate(rates.insert)} in, ${rate(rates.finish)} delivered` : "");
    say(losses, delivery ? lossesOf(delivery) : "");
    name(editing, "Edit…");
    name(rotating, "Rotate…");
    name(deleting, "Delete…");
  };
  return { element, fill };
}

export function subscriptionList(at: Place, account: string, queue: string) {
  const base = queuePath(account, queue);
  const source: Source = { account, name: `${account}/${queue}`, path: `${base}/~subscriptions`, isTopic: false };
  const add = (
    <button type="button" hidden={true} onClick={() => edit(source)}>
      New subscription…
    </button>
  );
  const rows = new Rows<Subscription>(
    <tbody />,
    s => s.id,
    s => row(source, s, () => add.focus()),
  );
  const table = (
    <table class="records subscriptions" aria-label="Subscriptions">
      <thead>
        <tr>
          {["Target", "State", "Last attempt", "Backlog", "Actions"].map((text, i) => (
            <th class={i < 3 ? "text" : ""} scope="col">
              {text}
            </th>
          ))}
        </tr>
      </thead>
      {rows.root}
    </table>
  );
  const none = empty(
    "There are no subscriptions. A subscription delivers a copy of each new message to another queue or a URL.",
    burrow("subscription", "create", source.name, "--queue", "audit"),
  );
  const part = new Part(
    <div class="log">
      {table}
      {none}
    </div>,
  );
  at.keep(2, part, async () => {
    const all = await readSubscriptions(source);
    if (add.hidden) source.isTopic = !!(await ask<native.Stats>(`${base}/~stats`)).topic;
    add.hidden = false;
    source.listed = all.length ? await listedQueue(account, queue).catch(() => undefined) : undefined;
    rows.set(all);
    table.hidden = !all.length;
    none.hidden = all.length > 0;
  });
  return (
    <div>
      <div class="title">
        <h2>Subscriptions</h2>
        <div class="actions">{add}</div>
      </div>
      {part.root}
    </div>
  );
}

export const subscriptions = (at: Place, account: string, queue: string) => (
  <div>
    {subscriptionList(at, account, queue)}
    <p class="as soft">CLI equivalent: {command(burrow("subscription", "list", `${account}/${queue}`))}</p>
  </div>
);
