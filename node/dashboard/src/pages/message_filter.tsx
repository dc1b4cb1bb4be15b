// The exact criteria of the list of messages. They are in the page's address, where each may be repeated.
import { h } from "../dom";
import { choice } from "../fields";
import { me } from "../me";
import type { Place } from "../place";
import { button } from "./list_controls";
import type { Filter } from "./message_search";

const labels: Record<string, string> = {
  where: "Argument",
  kind: "Kind",
  meta: "Metadata",
  group: "Group",
  worker: "Worker",
};
const examples: Record<string, string> = {
  where: "kwargs.customer_id=42",
  meta: "name=value",
  worker: "NAME or HOST:*",
};
/** The other states have buttons of their own. */
const linkedStates = ["waiting", "deferred", "retrying", "backoff"];

/** It keeps an empty value, so that the search fails instead of finding everything. */
export const exactFilter = (at: Place): Filter =>
  Object.fromEntries(
    [...Object.keys(labels), "from"].filter(name => at.query.has(name)).map(name => [name, at.query.getAll(name)]),
  );

/** The other parameters of the page's address. */
const listParameters = ["state", "id", "text", "error_group", "from", "order", "after", "open"];

/** Says which criterion the user has entered but the list ignores. A bulk action would then select too much. */
export function ignoredCriterion(at: Place, page: HTMLElement): string {
  const typed = (name: string): string => page.querySelector<HTMLInputElement>(`.finder [name=${name}]`)?.value ?? "";
  if (typed("value") || (typed("text") && typed("text") !== at.get("text"))) return "Apply or clear the filter first";
  const [name] = [...at.query].find(([key, text]) => !(key in labels || (text && listParameters.includes(key)))) ?? [];
  return name ? `The address has the unknown or empty criterion ${name}; remove it first` : "";
}

/** A form that adds a criterion, and a button for each one that removes it. */
export function exactFilterBar(at: Place, changed: () => void): { root: HTMLElement; update(): void } {
  const name = choice("criterion", me.bodies ? labels : { group: labels.group }) as HTMLSelectElement,
    value = h("input", { type: "search", name: "value", required: true, "aria-label": "Value of the criterion" }),
    active = <div class="actions" />;
  name.setAttribute("aria-label", "Criterion");
  const update = (): void => {
    value.placeholder = examples[name.value] ?? "";
    const shown = [...at.query].filter(
      ([key, text]) => key in labels || key === "from" || (key === "state" && linkedStates.includes(text)),
    );
    const remove = (key: string, text: string): void => {
      at.set(key, ...at.query.getAll(key).filter(other => other !== text));
      changed();
    };
    const chips = shown.map(([key, text]) => button(`${key}: ${text} ×`, () => remove(key, text), "chip"));
    active.replaceChildren(...chips);
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    // A job has one kind, one group and one worker.
    at.set(name.value, ...(["where", "meta"].includes(name.value) ? at.query.getAll(name.value) : []), value.value);
    value.value = "";
    changed();
  };
  name.addEventListener("change", update);
  const form = h("form", { class: "actions", onSubmit }, name, value, <button type="submit">Filter</button>);
  return { root: <div class="filters finder">{[form, active]}</div>, update };
}
