// The Settings tab of a queue.
import { again, answer, ask, queuePath, Refusal } from "../ask";
import type { native } from "../api";
import { confirm, tell } from "../dialog";
import { h, say } from "../dom";
import { changesEndingLimit, erasureWarning } from "../endings";
import type { Control } from "../forms/controls";
import { clearRefusal, showRefusal } from "../forms/field_notes";
import { checkReference } from "../forms/references";
import { SettingsForm } from "../forms/settings_form";
import { burrow, command, Part, type Place } from "../place";
import { many } from "../text";

const differences = (changes: Control[]): HTMLElement => (
  <table aria-label="Changes">
    {changes.some(control => control.name === "partitions") && (
      <caption>Partitions cannot be removed again. With more than one, order holds only within a group.</caption>
    )}
    <tbody>
      {changes.map(control => (
        <tr>
          <td class="text">{control.title}</td>
          <td class="text">
            <del>{control.loaded || "default"}</del>
          </td>
          <td class="text">
            <ins>{control.text || "default"}</ins>
          </td>
        </tr>
      ))}
    </tbody>
  </table>
);

async function erasureBy(patch: native.SettingsChange, path: string): Promise<string> {
  if (!changesEndingLimit(patch)) return "";
  try {
    const before = await ask<native.SettingsValues>(`${path}/~settings`);
    return erasureWarning(before, patch, (await ask<native.Stats>(`${path}/~stats`)).finished);
  } catch {
    return "This may erase the results of finished jobs, which could not be counted.";
  }
}

const conflict = "The settings changed while you were editing. Click Undo to load the current values.";

export function settings(at: Place, account: string, queue: string): HTMLElement {
  const path = `${queuePath(account, queue)}/~settings`,
    full = `${account}/${queue}`;
  const form = new SettingsForm(false);
  checkReference(form.control("dead_letter.queue").input, "dead_letter", account);
  const saveButton = h("button", { type: "submit", class: "main" }),
    undoButton = h("button", { type: "button", onClick: undo }, "Undo"),
    failure = <span data-tone="bad" role="alert" />;
  let etag = ""; // of the values that the edits started from

  function updateButtons(): void {
    const changed = form.changes().length;
    saveButton.disabled = undoButton.disabled = !changed;
    say(saveButton, changed ? `Save ${many(changed, "change")}…` : "Save…");
    say(failure, "");
  }
  function undo(): void {
    for (const control of form.changes()) control.undo();
    clearRefusal(form.root);
    updateButtons();
    again();
  }
  async function save(): Promise<void> {
    const body = form.patch(),
      changes = form.changes(),
      erasure = await erasureBy(body, queuePath(account, queue));
    // The request is sent after the dialog has closed, so that a refusal can be seen beside its field.
    const isConfirmed = await confirm({
      title: `Change settings of ${full}`,
      button: `Save ${many(changes.length, "change")}`,
      danger: !!erasure,
      text: [differences(changes), erasure && <p class="warning">{erasure}</p>],
      line: () => burrow("queue", "settings", full, ...form.words()),
      order: async () => {},
    });
    if (!isConfirmed) return;
    const sent = changes.map(control => control.text);
    const response = await answer(path, { method: "PATCH", body, match: etag });
    etag = response.headers.get("etag") ?? "";
    changes.forEach((control, i) => (control.loaded = sent[i]));
    updateButtons();
    again();
    tell(`Saved settings of ${full}`);
  }
  function submit(event: Event): void {
    event.preventDefault();
    clearRefusal(form.root);
    save().catch(error => {
      if (!(error instanceof Refusal)) throw error;
      say(failure, error.status === 412 ? conflict : showRefusal(form.root, error));
    });
  }

  const part = new Part(
    <form onSubmit={submit} onInput={updateButtons}>
      <p class="soft">Write durations and sizes with a unit, such as 90 s, 4 days or 64 MiB.</p>
      {form.root}
      <div class="actions save">{[saveButton, undoButton, failure]}</div>
    </form>,
  );
  updateButtons();
  at.keep(5, part, async () => {
    const response = await answer(`${path}?detail=full`),
      sources = await response.json();
    if (form.changes().length) return;
    etag = response.headers.get("etag") ?? "";
    form.load(sources);
  });
  return (
    <div>
      {part.root}
      <p class="as soft">CLI equivalent: {command(burrow("queue", "settings", full))}</p>
    </div>
  );
}
