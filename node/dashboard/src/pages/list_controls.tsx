// What the lists of messages and of finished jobs have in common. The state of each control is in the page's address.
import { h } from "../dom";
import type { Place } from "../place";

export const button = (text: string, onClick: () => unknown, style = ""): HTMLButtonElement =>
  h("button", { type: "button", class: style, onClick }, text);

/** A search field with its button. */
export function searchForm(input: HTMLElement, verb: string, submit: () => void): HTMLElement {
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    submit();
  };
  return h("form", { class: "actions", onSubmit }, input, <button type="submit">{verb}</button>);
}

export const searchField = (at: Place, name: string, label: string): HTMLInputElement =>
  h("input", { type: "search", name, placeholder: label, "aria-label": label, value: at.get(name) });

/** One button for each value of the parameter `name`. */
export function chips(
  at: Place,
  name: string,
  label: string,
  options: Record<string, string>,
  choose: (value: string) => void,
): HTMLElement {
  const values = Object.keys(options);
  const buttons = values.map(value => button(options[value], () => choose(value)));
  const mark = (): void =>
    buttons.forEach((one, i) => one.setAttribute("aria-pressed", String(values[i] === at.get(name))));
  mark();
  return h("div", { class: "choice", role: "group", "aria-label": label, onClick: mark }, buttons);
}

/** Previous and Next. The parameter `after` is the cursor of the current page. */
export class Pager {
  earlierPages: string[] = []; // their cursors
  private next: string | null = null;
  private back = button("Previous", () => this.turnTo(this.earlierPages.pop() ?? ""));
  private further = button("Next", () => {
    if (this.next !== this.at.get("after")) this.earlierPages.push(this.at.get("after"));
    this.turnTo(this.next!);
  });
  readonly root = (<div class="pages">{[this.back, this.further]}</div>);

  constructor(
    private at: Place,
    private load: () => void,
  ) {}

  set(next: string | null): void {
    this.next = next;
    this.further.hidden = !next;
    this.back.hidden = !this.at.get("after");
  }

  rewind(): void {
    this.at.set("after", "");
    this.earlierPages = [];
    this.set(null);
  }

  private turnTo(after: string): void {
    this.at.set("after", after);
    this.load();
    scrollTo(0, 0);
  }
}
