// Asks the node's resolver where a name leads. A warning never prevents saving.
import { ask, type Refusal } from "../ask";
import type { native } from "../api";
import { tell } from "../dialog";
import { h } from "../dom";
import { link, Part, type Place } from "../place";
import { addNote } from "./field_notes";

type Role = "source" | "target" | "dead_letter";
const typingPauseMs = 300;

export const resolveName = (account: string, role: Role, name: string): Promise<native.Resolution> =>
  ask(`v1.0/${encodeURIComponent(account)}/~resolve?role=${role}&name=${encodeURIComponent(name)}`);

/** Shows the result beside the field while the user types. `account` is a name, or the field that has it. */
export function checkReference(field: HTMLInputElement, role: Role, account: string | HTMLInputElement): void {
  async function check(): Promise<void> {
    const name = field.value.trim(),
      accountName = typeof account === "string" ? account : account.value.trim();
    if (!name || !accountName || !field.isConnected) return;
    const text = await resolveName(accountName, role, name).then(
      result => (result.warning ? `Warning: ${result.warning}` : result.note),
      (error: Refusal) => (error.status === 400 ? error.message : `The name could not be checked. ${error.text}`),
    );
    if (text && name === field.value.trim() && !field.hasAttribute("aria-invalid")) addNote(field, "warning", text);
  }
  let timer = 0;
  field.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(check, typingPauseMs);
  });
}

/** For the tabs that add subscriptions and schedules. If the name means an SNS topic, its tab is opened instead. */
export function sourceNotice(at: Place): HTMLElement {
  const [, account, name, tab] = at.path;
  const notice = <p class="why" data-tone="warn" hidden={true} />;
  let isKnown = false;
  at.keep(5, new Part(<i />), async () => {
    if (isKnown) return;
    const result = await resolveName(account, "source", name);
    notice.textContent = result.warning ? `Warning: ${result.warning}` : result.note && `Note: ${result.note}`;
    notice.hidden = isKnown = !notice.textContent;
    if (result.name === name || at.end.aborted) return;
    if (result.note) tell(result.note);
    location.replace(link(["queue", account, result.name, tab]));
  });
  return notice;
}
