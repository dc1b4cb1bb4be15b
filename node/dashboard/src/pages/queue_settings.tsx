import { again, answer, ask, queuePath, Refusal } from "../ask";
import type { native } from "../api";
import { confirm } from "../dialog";
import { h, Rows, say } from "../dom";
import { burrow, command, Part, type Place } from "../place";
import { age, count, size } from "../text";

type Row = { name: string; value: unknown; from: string };
const shown = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
/** What a setting is for, and what its figure means: nobody counts 345600 seconds. */
const about: Record<string, [string, ((n: number) => string)?]> = {
  default_ttl: ["Default time until a message expires", n => (n ? age(n, true) : "never expires")],
  default_hide: ["Default delay of a new message", n => (n ? age(n, true) : "no delay")],
  max_ttl: ["Maximum time until a message expires", n => (n ? age(n, true) : "no limit")],
  max_body: ["Maximum size of a message body", size],
  max_messages: ["Maximum number of messages", n => (n ? count(n) : "no limit")],
  max_bytes: ["Maximum total size of all messages", n => (n ? size(n) : "no limit")],
  max_claimed: ["Maximum number of claimed messages", n => (n ? count(n) : "no limit")],
  overflow: ["Action when the queue is full: reject or drop_oldest"],
  durability: ["When an insert is acknowledged"],
  order: ["fifo: oldest first; lifo: newest first"],
  priorities: ["Number of priority levels; the highest is taken first"],
  partitions: ["Number of partitions (reserved; must be 1)"],
  require_receipt: ["Only the worker that claimed a message can delete it"],
  dead_letter: ["Where to move messages that workers fail to process"],
  groups: ["none: ignore groups; fair: serve groups in turn; fifo: keep each group in order"],
  max_group_claimed: ["Maximum number of claimed messages per group", n => (n ? count(n) : "no limit")],
  dedupe_window: ["How long retries are detected as duplicates", n => age(n, true)],
  zone: ["Preferred zone of the leader"],
  paused: ["Whether inserts and takes are paused"],
  labels: ["Free-form labels for your own use"],
};

/** As somebody types it: `5`, `true`, `fifo`, `{"queue": "dead", "max_claims": 5}`. */
function typed(text: string): unknown {
  try {
    return text.trim() === "" ? null : JSON.parse(text);
  } catch {
    return text.trim();
  }
}

/** As the command takes a change: `max_messages=5000`, `paused.take=true`. */
const asWords = (name: string, value: unknown): string[] =>
  value !== null && typeof value === "object"
    ? Object.entries(value).flatMap(([inner, one]) => asWords(`${name}.${inner}`, one))
    : [`${name}=${value === null ? "" : shown(value)}`];

export function settings(at: Place, account: string, queue: string) {
  const path = `${queuePath(account, queue)}/~settings`,
    full = `${account}/${queue}`;
  let etag = "",
    known = new Map<string, string>();
  const changes = () =>
    [...root.querySelectorAll<HTMLInputElement>("input[name]")].filter(i => i.value !== known.get(i.name));
  const save = (
      <button type="button" class="main" disabled={true} onClick={() => ask_save()}>
        Save…
      </button>
    ),
    undo = (
      <button
        type="button"
        disabled={true}
        onClick={() => {
          for (const i of changes()) i.value = known.get(i.name)!;
          look();
          again(); // somebody may have been faster
        }}
      >
        Undo
      </button>
    );
  const look = () => {
    const n = changes().length;
    (save as HTMLButtonElement).disabled = (undo as HTMLButtonElement).disabled = !n;
    say(save, n ? `Save ${n} change${n === 1 ? "" : "s"}…` : "Save…");
  };
  const rows = new Rows<Row>(
    <tbody />,
    r => r.name,
    r => {
      const input = (
          <input type="text" name={r.name} aria-label={r.name} spellcheck={false} onInput={look} />
        ) as HTMLInputElement,
        from = <td class="text wide soft" />,
        means = <td class="text wide soft" />,
        [what, read] = about[r.name] ?? [""];
      return {
        element: (
          <tr>
            <td class="text">
              <span class="mono">{r.name}</span>
              <small>{what}</small>
            </td>
            <td class="text">{input}</td>
            {means}
            {from}
          </tr>
        ),
        fill: now => {
          const text = shown(now.value);
          // What somebody types stays, whatever others save meanwhile; the ETag tells when it is saved.
          if (input.value === (known.get(r.name) ?? "")) input.value = text;
          known.set(r.name, text);
          say(means, read && typeof now.value === "number" ? read(now.value) : "");
          say(from, now.from === "queue" ? "this queue" : now.from === "server" ? "node settings" : "default");
        },
      };
    },
  );
  const root = (
    <div>
      <table class="form" aria-label="Settings">
        <thead>
          <tr>
            <th class="text" scope="col">
              Setting
            </th>
            <th class="text" scope="col">
              Value
            </th>
            <th class="text wide" scope="col">
              Meaning
            </th>
            <th class="text wide" scope="col">
              Source
            </th>
          </tr>
        </thead>
        {rows.root}
      </table>
      <div class="actions">
        {save}
        {undo}
      </div>
    </div>
  );
  const part = new Part(root);
  at.keep(5, part, async () => {
    if (changes().length) return; // the ETag is that of what they were changed from
    const got = await answer(`${path}?detail=full`),
      all = (await got.json()) as native.SettingsSources;
    etag = got.headers.get("etag") ?? "";
    rows.set(Object.entries(all).map(([name, { value, from }]) => ({ name, value, from })));
  });
  const ask_save = () => {
    const all = changes(),
      patch = Object.fromEntries(all.map(i => [i.name, typed(i.value)]));
    return confirm({
      title: `Change settings of ${full}`,
      button: `Save ${all.length} change${all.length === 1 ? "" : "s"}`,
      text: (
        <table aria-label="Changes">
          <tbody>
            {all.map(i => (
              <tr>
                <td class="text mono">{i.name}</td>
                <td class="text">
                  <del>{known.get(i.name)}</del>
                </td>
                <td class="text">
                  <ins>{i.value || "default"}</ins>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      ),
      line: () => burrow("queue", "settings", full, ...all.flatMap(i => asWords(i.name, typed(i.value)))),
      order: async () => {
        try {
          await ask(path, { method: "PATCH", body: patch, match: etag });
        } catch (e) {
          if (!(e instanceof Refusal) || e.status !== 412) throw e;
          throw new Refusal(
            412,
            "Conflicting change",
            "The settings changed while you were editing. Click Cancel, then Undo, to load the current values.",
          );
        }
        for (const i of all) known.set(i.name, i.value);
        again();
        return `Saved settings of ${full}`;
      },
    }).then(look);
  };
  return (
    <div>
      {part.root}
      <p class="as soft">CLI equivalent: {command(burrow("queue", "settings", full))}</p>
    </div>
  );
}
