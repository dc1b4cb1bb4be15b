// The Subscriptions tab of a queue.
import { admin, again, ask, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, order } from "../dialog";
import { h, Rows, say, tone } from "../dom";
import { choice, textArea } from "../fields";
import { topicName } from "../names";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { count, full, many, rate, when } from "../text";

type Subscription = native.Subscription;
interface Source {
  account: string;
  name: string; // ACCOUNT/QUEUE
  path: string; // of its list of subscriptions
  statsPath: string;
  listed?: api.Queue; // from the list of queues, which has the rates
}

const pathOf = (source: Source, s: Subscription) => `${source.path}/${encodeURIComponent(s.id)}`;
const targetOf = (s: Subscription) => s.url ?? `queue ${s.queue}`;
const backlogOf = ({ backlog }: Subscription) => backlog.visible + backlog.delayed + backlog.claimed;
const isFailing = ({ last_attempt: last }: Subscription) => !!last && Math.floor((last.status ?? 0) / 100) !== 2;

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

async function create(source: Source) {
  const field = (placeholder: string) =>
    (<input type="text" placeholder={placeholder} spellcheck={false} />) as HTMLInputElement;
  const url = field("https://"),
    queue = field(""),
    dead = field("empty to drop them"),
    filter = field('{"colour": ["red"]}');
  const scope = (
    <select>
      <option value="attributes">Attributes</option>
      <option value="body">JSON body</option>
    </select>
  ) as HTMLSelectElement;
  const forTopic = (
    <div hidden={true}>
      <label>Filter policy (optional){filter}</label>
      <label>The filter reads{scope}</label>
    </div>
  );
  // The dialog opens at once, so that no key press is lost. If this fails, the page's own read shows the error.
  ask<native.Stats>(source.statsPath).then(
    stats => (forTopic.hidden = !stats.topic),
    () => {},
  );
  const forUrl = (
      <div>
        <label>URL{url}</label>
        <label>Queue for messages that cannot be delivered{dead}</label>
      </div>
    ),
    forQueue = <label hidden={true}>Queue in this account{queue}</label>;
  const kind = (
    <select
      onInput={() => {
        forUrl.hidden = !toUrl();
        forQueue.hidden = toUrl();
      }}
    >
      <option value="url">A URL (webhook)</option>
      <option value="queue">Another queue</option>
    </select>
  ) as HTMLSelectElement;
  const toUrl = (): boolean => kind.value === "url";
  let secret: string | undefined;
  await confirm({
    title: `New subscription to ${topicName(source.name)}`,
    button: "Create subscription",
    text: "The target gets a copy of each message that is sent from now on.",
    form: (
      <div class="form">
        <label>Deliver to{kind}</label>
        {forUrl}
        {forQueue}
        {forTopic}
      </div>
    ),
    line: () =>
      burrow(
        "subscription",
        "create",
        source.name,
        ...(toUrl() ? ["--url", url.value.trim() || "URL"] : ["--queue", queue.value || "QUEUE"]),
        ...(toUrl() && dead.value ? ["--dead-letter", dead.value] : []),
        ...(filter.value ? ["--filter", filter.value, "--filter-scope", scope.value] : []),
      ),
    order: async () => {
      const target = toUrl()
        ? { url: url.value.trim() || null, dead_letter: dead.value || null }
        : { queue: queue.value || null };
      const body = filter.value ? { ...target, filter: filter.value, filter_scope: scope.value } : target;
      const created = await ask<Subscription>(source.path, { method: "POST", body });
      secret = created.secret;
      again();
      return `Subscribed ${targetOf(created)}`;
    },
  });
  if (secret) await showSecret(secret, "The receiver needs this secret to verify the requests.");
}

async function rotate(source: Source, s: Subscription) {
  let rotated: Subscription | undefined;
  await confirm({
    title: "Rotate the secret",
    button: "Rotate secret",
    text:
      `Requests to ${targetOf(s)} are signed with both the new and the current secret for the next 24 hours. ` +
      "If the current secret cannot be decrypted, only the new one signs; in that case, pause the webhook first.",
    line: () => burrow("subscription", "rotate", source.name, s.id),
    order: async () => {
      rotated = await ask<Subscription>(`${pathOf(source, s)}/~rotate`, { method: "POST", body: {} });
      again();
    },
  });
  if (!rotated?.secret) return;
  const advice = rotated.previous_secret_expires
    ? "Give this secret to the receiver within 24 hours."
    : "Give this secret to the receiver now. The old secret cannot be decrypted, so it does not sign.";
  await showSecret(rotated.secret, advice);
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
      again();
      return `Deleted the subscription of ${targetOf(s)}`;
    },
  });

function editFilter(source: Source, s: Subscription) {
  const filter = textArea("filter", s.filter ? JSON.stringify(s.filter) : "", '{"colour": ["red"]}', 5),
    scope = choice("scope", { attributes: "Attributes", body: "JSON body" }, s.filter_scope);
  return confirm({
    title: `Filter for ${targetOf(s)}`,
    button: "Save filter",
    form: [<label>Filter policy (empty for every message){filter}</label>, <label>The filter reads{scope}</label>],
    line: () =>
      burrow("subscription", "set", source.name, s.id, "--filter", filter.value || "{}", "--filter-scope", scope.value),
    order: async () => {
      await ask(pathOf(source, s), {
        method: "PATCH",
        body: { filter: filter.value.trim() || null, filter_scope: scope.value },
      });
      again();
      return `Saved the filter for ${targetOf(s)}`;
    },
  });
}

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
  order(`${pathOf(source, s)}/~retry`, { method: "POST", body: {} }, `Retrying ${targetOf(s)}`).then(again);

/** The second line of a target: where failed messages go, and what ends soon. */
const notesOf = (s: Subscription) =>
  [
    s.url !== null &&
      `${many(s.max_attempts ?? 0, "attempt")}, then ${s.dead_letter ? `moved to queue ${s.dead_letter}` : "dropped"}`,
    s.url === null && s.dead_letter && `moved to queue ${s.dead_letter} if the target is missing`,
    s.filter && `filter on the ${s.filter_scope}: ${JSON.stringify(s.filter)}`,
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

function row(source: Source, first: Subscription, deleted: () => void) {
  let s = first;
  // A URL is never a link: a tenant chose it, and an operator may be reading.
  const target = s.queue === null ? <span /> : <a href={link(["queue", source.account, s.queue])} />;
  const [notes, attemptTime, backlogParts, delivered] = [0, 1, 2, 3].map(() => <small />);
  const state = <span />,
    attempt = <span />,
    backlog = <a href={link(["queue", source.account, s.delivery_queue, "messages"])} />;
  const setPaused = (paused: boolean) =>
    order(pathOf(source, s), { method: "PATCH", body: { paused } }, `${paused ? "Paused" : "Resumed"} ${targetOf(s)}`);
  const toggle = <button type="button" onClick={() => setPaused(!s.paused).then(again)} />,
    attempts = <button type="button" hidden={s.url === null} onClick={() => showAttempts(source, s)} />,
    retrying = <button type="button" onClick={() => retry(source, s)} />,
    filtering = <button type="button" onClick={() => editFilter(source, s)} />,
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
      <td class="text">
        {state}
        {delivered}
      </td>
      <td class="text">
        {attempt}
        {attemptTime}
      </td>
      <td>
        {backlog}
        {backlogParts}
      </td>
      <td>
        <div class="actions">
          {toggle}
          {retrying}
          {attempts}
          {filtering}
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
    say(state, waiting || (isFailing(s) ? "failing" : "active"));
    tone(state, waiting ? "warn" : isFailing(s) ? "bad" : "ok");
    say(attempt, last ? resultOf(last) : "–");
    say(attemptTime, last ? when(last.time) : "");
    name(backlog, many(backlogOf(s), "message"));
    say(backlogParts, s.backlog.claimed ? `${count(s.backlog.claimed)} being sent or retried` : "");
    retrying.hidden = s.url === null || s.paused || !s.backlog.claimed;
    name(retrying, "Retry now");
    name(attempts, "Attempts…");
    name(toggle, s.paused ? "Resume" : "Pause");
    const rates = source.listed?.deliveries?.find(d => d.queue === s.delivery_queue)?.per_second;
    say(delivered, rates ? `${rate(rates.insert)} in, ${rate(rates.delete)} out` : "");
    filtering.hidden = !source.listed?.topic;
    name(filtering, "Filter…");
    name(rotating, "Rotate…");
    name(deleting, "Delete…");
  };
  return { element, fill };
}

export function subscriptionList(at: Place, account: string, queue: string) {
  const base = queuePath(account, queue);
  const source: Source = {
    account,
    name: `${account}/${queue}`,
    path: `${base}/~subscriptions`,
    statsPath: `${base}/~stats`,
  };
  const add = (
    <button type="button" onClick={() => create(source)}>
      New subscription…
    </button>
  );
  const rows = new Rows<Subscription>(
    <tbody />,
    s => s.id,
    s => row(source, s, () => add.focus()),
  );
  const table = (
    <table class="subscriptions" aria-label="Subscriptions">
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
    const all = await ask<Subscription[]>(source.path);
    const query = { account, text: source.name, deliveries: "nested", limit: 1 }; // the exact name comes first
    const listed = all.length ? await ask<api.Queues>(admin("queues", query)).catch(() => undefined) : undefined;
    source.listed = listed?.queues.find(q => q.queue === queue);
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
