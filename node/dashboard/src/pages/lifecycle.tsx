// The dialogs that create and delete queues and topics.
import { ask, queuePath, Refusal } from "../ask";
import type { admin as api, native } from "../api";
import { confirm } from "../dialog";
import { h } from "../dom";
import { endingsText } from "../endings";
import { choice, invalidField, nameIn, textField } from "../fields";
import { checkReference, resolveName } from "../forms/references";
import { SettingsForm, settingsTable } from "../forms/settings_form";
import { me } from "../me";
import { accountQueues, backlog, shortName, snsSuffix, topicName } from "../names";
import { burrow, link } from "../place";
import { count, many, size } from "../text";

/** False if the queue already has settings, which are then left as they are. */
async function storeFirstSettings(account: string, queue: string, settings: object): Promise<boolean> {
  const body = topicName(queue).endsWith(".fifo") ? { ...settings, groups: "fifo" } : settings;
  try {
    await ask(`${queuePath(account, queue)}/~settings`, { method: "PUT", body, fields: { "If-None-Match": "*" } });
    return true;
  } catch (error) {
    if (error instanceof Refusal && error.status === 412) return false;
    throw error;
  }
}

/** A queue can hold messages without having settings. A native and an SNS topic of one name would look alike. */
async function isInUse(account: string, queue: string, asTopic: boolean): Promise<boolean> {
  const statsOf = (name: string) => ask<native.Stats>(`${queuePath(account, name)}/~stats`);
  const stats = await statsOf(queue);
  if (!asTopic) return backlog(stats) > 0;
  const twin = await statsOf(queue.endsWith(snsSuffix) ? topicName(queue) : queue + snsSuffix).catch(
    (error: Refusal) => {
      if (error.status !== 403) throw error;
    },
  );
  // The node decides whether a queue with messages can become a topic, which it can if it was one before.
  return stats.waiters > 0 || !!twin?.topic;
}

function commonFields(accountName: string) {
  const account = textField("account", me.account || accountName, "", true),
    name = textField("name", "", "", true);
  return {
    account,
    name,
    form: [
      !me.account && <label>Account{account}</label>,
      <label>Name (for SQS and SNS, a FIFO name ends in .fifo){name}</label>,
    ],
    fullName: () => `${account.value || "ACCOUNT"}/${name.value || "NAME"}`,
    async create(queue: string, settings: object) {
      if (
        (await isInUse(nameIn(account), queue, "topic" in settings)) ||
        !(await storeFirstSettings(nameIn(account), queue, settings))
      )
        throw invalidField(name, "The name is taken", `A queue or topic named ${topicName(queue)} already exists.`);
      location.hash = link(["queue", nameIn(account), queue]);
    },
  };
}

export async function createQueue(account: string) {
  const common = commonFields(account),
    settings = new SettingsForm(await settingsTable(), true);
  checkReference(settings.control("dead_letter.queue").input, "dead_letter", common.account);
  return confirm({
    title: "New queue",
    button: "Create queue",
    form: [common.form, settings.root],
    line: () => burrow("queue", "create", common.fullName(), ...settings.words()),
    order: async () => {
      const name = nameIn(common.name),
        values = settings.patch();
      if (name.endsWith(snsSuffix))
        throw invalidField(common.name, "Invalid name", "Names that end in :topic are for SNS topics.");
      await common.create(name, values);
      try {
        const owner = nameIn(common.account),
          target = values.dead_letter?.queue;
        if (target) await storeFirstSettings(owner, (await resolveName(owner, "dead_letter", target)).name, {});
      } catch (error) {
        return `Created the queue ${name}, but not its dead-letter queue: ${(error as Error).message}`;
      }
      return `Created the queue ${name}`;
    },
  });
}

export function createTopic(account: string) {
  const common = commonFields(account),
    order = choice("order", { "": "Standard", fifo: "FIFO: each group in order" }),
    clients = choice("api", { "": "The HTTP API", sns: "Amazon SNS clients, and the HTTP API" });
  return confirm({
    title: "New topic",
    button: "Create topic",
    text: "A topic stores nothing. It copies each message to the subscriptions whose filters match.",
    form: (
      <div class="form">
        {common.form}
        <label>Order{order}</label>
        <label>Publishers use{clients}</label>
      </div>
    ),
    line: () => burrow("topic", "create", common.fullName(), order.value && "--fifo", clients.value && "--sns"),
    order: async () => {
      const name = nameIn(common.name);
      if (clients.value && !(order.value ? /^[\w-]{1,217}\.fifo$/ : /^[\w-]{1,217}(\.fifo)?$/).test(name))
        throw invalidField(common.name, "Invalid name", "Use letters, digits, - and _. FIFO names end in .fifo.");
      await common.create(clients.value ? name + snsSuffix : name, { topic: true, groups: order.value || undefined });
      return `Created the topic ${name}`;
    },
  });
}

function referencesTo(queue: string, all: api.Queue[]): string[] {
  const rows = all.filter(q => q.queue !== queue).flatMap(q => [q, ...(q.deliveries ?? [])]);
  return rows.flatMap(q => {
    if (q.subscription?.queue === queue) return `the subscription ${shortName(q)}`;
    const deadLetters = q.subscription ? q.subscription.dead_letter : q.dead_letter_queue;
    return deadLetters === queue ? `the dead letters of ${shortName(q)}` : [];
  });
}

const listedMax = 8;
const bullets = (items: string[]) => (
  <ul>
    {items.slice(0, listedMax).map(item => (
      <li>{item}</li>
    ))}
    {items.length > listedMax && <li>and {count(items.length - listedMax)} more</li>}
  </ul>
);

export async function deleteQueue(account: string, queue: string) {
  const path = queuePath(account, queue);
  const [stats, subscriptions, schedules, others] = await Promise.all([
    ask<native.Stats>(`${path}/~stats`),
    ask<native.Subscription[]>(`${path}/~subscriptions`),
    ask<native.Schedules>(`${path}/~schedules?detail=attributes`),
    accountQueues(account),
  ]);
  const kind = stats.topic ? "topic" : "queue",
    name = stats.topic ? topicName(queue) : queue,
    references = referencesTo(queue, others.queues);
  const contents = [
    "its settings",
    ...(backlog(stats) || !stats.topic ? [`${many(backlog(stats), "message")} (${size(stats.bytes)})`] : []),
    ...(stats.finished?.count ? [endingsText(stats.finished.count)] : []),
    ...subscriptions.map(
      s => `the subscription to ${s.url ?? s.queue}, with ${many(backlog(s.backlog), "undelivered message")}`,
    ),
    ...schedules.map(s => `the schedule ${s.name}`),
  ];
  await confirm({
    title: `Delete ${account}/${name}`,
    button: `Delete ${kind}`,
    danger: true,
    name,
    text: (
      <div>
        <p>This permanently deletes the {kind}, with:</p>
        {bullets(contents)}
        {references.length > 0 && [
          <p>These still point to it. Their messages can create it again, wait, or be discarded:</p>,
          bullets(references),
        ]}
        {!others.complete && <p>Some queues could not be checked for rules that point to it.</p>}
      </div>
    ),
    line: () => burrow(kind, "delete", `${account}/${name}`, name !== queue && "--sns"),
    order: async () => {
      await ask(`${path}/~settings?purge=true`, { method: "DELETE", retry: "never" });
      location.hash = link(["queues"], { account });
      return `Deleted the ${kind} ${name}`;
    },
  });
}
