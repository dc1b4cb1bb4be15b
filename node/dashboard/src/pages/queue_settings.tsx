// The Settings tab of a queue.
import { acted, again, answer, ask, queuePath, Refusal } from "../ask";
import type { native } from "../api";
import { confirm, tell } from "../dialog";
import { h, say } from "../dom";
import { changesEndingLimit, erasureWarning } from "../endings";
import type { Control } from "../forms/controls";
import { clearRefusal, showRefusal } from "../forms/field_notes";
import { checkReference } from "../forms/references";
import { SettingsForm, settingsTable, type SettingsTable } from "../forms/settings_form";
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

async function erasureBy(patch: native.SettingsChange, path: string, table: SettingsTable): Promise<string> {
  if (!changesEndingLimit(patch)) return "";
  try {
    const before = await ask<native.SettingsValues>(`${path}/~settings`);
    const { finished } = await ask<native.Stats>(`${path}/~stats`);
    return erasureWarning(before, patch, finished, table.properties.keep_finished_bytes.default);
  } catch {
    return "This may erase the results of finished jobs, which could not be counted.";
  }
}

/** Without what the buttons above the form change; `dialect_data` marks an operator's pause. That is no conflict,
 *  because a save sends only the edits. */
function comparable({ paused, dialect_data, labels, ...others }: native.SettingsSources): string {
  return JSON.stringify([others, { ...(labels.value as object), workers: undefined }]);
}

const conflict = "The settings changed while you were editing. Click Undo to load the current values.";

function settingsEditor(table: SettingsTable, account: string, queue: string) {
  const path = `${queuePath(account, queue)}/~settings`,
    full = `${account}/${queue}`;
  const form = new SettingsForm(table, false);
  checkReference(form.control("dead_letter.queue").input, "dead_letter", account);
  const saveButton = h("button", { type: "submit", class: "main" }),
    undoButton = h("button", { type: "button", onClick: undo }, "Undo"),
    failure = <span data-tone="bad" role="alert" />;
  // Of the values that the edits started from.
  let etag = "",
    base = "";

  async function load(): Promise<void> {
    const response = await answer(`${path}?detail=full`),
      sources = await response.json();
    if (form.changes().length && comparable(sources) !== base) return;
    etag = response.headers.get("etag") ?? "";
    base = comparable(sources);
    form.load(sources);
  }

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
      erasure = await erasureBy(body, queuePath(account, queue), table);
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
    await load();
    const response = await answer(path, { method: "PATCH", body, match: etag }).catch(async (error: Refusal) => {
      if (error.status !== 412) throw error;
      // After a lost response, the conflict is with the user's own save.
      const current = await answer(`${path}?detail=full`),
        stored = new SettingsForm(table, false);
      stored.load(await current.json());
      if (changes.some(control => control.value() !== stored.control(control.name).value())) throw error;
      return current;
    });
    etag = response.headers.get("etag") ?? "";
    changes.forEach((control, i) => (control.loaded = sent[i]));
    updateButtons();
    acted();
    tell(`Saved settings of ${full}`);
  }
  let isSaving = false;
  async function submit(event: Event): Promise<void> {
    event.preventDefault();
    if (isSaving) return;
    isSaving = true;
    clearRefusal(form.root);
    try {
      await save();
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      say(failure, error.status === 412 ? conflict : showRefusal(form.root, error));
    } finally {
      isSaving = false;
    }
  }

  const root = (
    <form onSubmit={submit} onInput={updateButtons}>
      <p class="soft">Write durations and sizes with a unit, such as 90 s, 4 days or 64 MiB.</p>
      {form.root}
      <div class="actions save">{[saveButton, undoButton, failure]}</div>
    </form>
  );
  updateButtons();
  return { root, load };
}

export function settings(at: Place, account: string, queue: string): HTMLElement {
  const content = <div />,
    part = new Part(content);
  let editor: ReturnType<typeof settingsEditor> | undefined;
  at.keep(5, part, async () => {
    if (!editor) {
      editor = settingsEditor(await settingsTable(), account, queue);
      content.append(editor.root);
    }
    await editor.load();
  });
  return (
    <div>
      {part.root}
      <p class="as soft">CLI equivalent: {command(burrow("queue", "settings", `${account}/${queue}`))}</p>
    </div>
  );
}
