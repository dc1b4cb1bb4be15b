// JSX that makes real elements, once. Who wants to change one later keeps it: nothing is drawn anew behind a user's
// back, so a selection, a half-written form and the scroll position survive every update.
export type Child = Node | string | number | false | null | undefined | Child[];

/** A listener that returns a promise is an action. It cannot start while it is pending, or by a double click's second
 *  half, which may come after a quick response. */
function oncePerClick(element: HTMLElement, listener: (event: Event) => unknown): EventListener {
  let isAction = false;
  return event => {
    if (element.ariaDisabled || (isAction && (event as MouseEvent).detail > 1)) return;
    const result = listener(event);
    if (!(result instanceof Promise)) return;
    isAction = true;
    element.ariaDisabled = "true"; // unlike `disabled`, this keeps the focus
    result.finally(() => (element.ariaDisabled = null));
  };
}

/** `on…` are listeners, names that the element has are properties, all else attributes. Text is never markup. */
export function h<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  props?: object | null,
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(props ?? {})) {
    if (name === "onClick") made.addEventListener("click", oncePerClick(made, value));
    else if (name.startsWith("on")) made.addEventListener(name.slice(2).toLowerCase(), value as EventListener);
    else if (name in made) (made as unknown as Record<string, unknown>)[name] = value;
    else if (value !== false && value != null) made.setAttribute(name, String(value));
  }
  made.append(...flat(children));
  return made;
}

/** Spells out direction marks as JSON does. They are invisible, and would reverse the text around them. */
export const printable = (text: string): string =>
  text.replace(/\p{Bidi_Control}/gu, mark => `\\u${mark.charCodeAt(0).toString(16).padStart(4, "0")}`);

export const flat = (children: Child[]) =>
  children
    .flat(9)
    .filter(c => c !== false && c != null)
    .map(c => (typeof c === "string" ? printable(c) : c)) as (Node | string)[];

/** Writes only what changed. */
export function say(node: Node, text: string) {
  const shown = printable(text);
  if (node.textContent !== shown) node.textContent = shown;
}

/** Sets or takes away a class; one of a kind, such as `bad` and `warn`, replaces the other. */
export function tone(element: HTMLElement, name: string) {
  if (element.dataset.tone !== name) element.dataset.tone = name;
}

/** Keeps the elements of a list by key: those that stay are only filled anew. */
export class Rows<T> {
  private known = new Map<string, { element: HTMLElement; fill: (row: T) => void }>();
  constructor(
    readonly root: HTMLElement,
    private key: (row: T) => string,
    private make: (row: T) => { element: HTMLElement; fill: (row: T) => void },
  ) {}

  set(rows: T[]) {
    const left = new Map(this.known);
    rows.forEach((row, i) => {
      const key = this.key(row);
      let one = this.known.get(key);
      if (!one) this.known.set(key, (one = this.make(row)));
      left.delete(key);
      one.fill(row);
      if (this.root.children[i] !== one.element) this.root.insertBefore(one.element, this.root.children[i] ?? null);
    });
    for (const [key, one] of left) {
      one.element.remove();
      this.known.delete(key);
    }
  }
}

type On<E> = {
  [K in keyof GlobalEventHandlersEventMap as `on${Capitalize<K>}`]?: (
    event: GlobalEventHandlersEventMap[K] & { currentTarget: E },
  ) => void;
};
type Props<E> = { [K in keyof E as E[K] extends string | number | boolean ? K : never]?: E[K] } & On<E> & {
    children?: Child;
    class?: string;
    role?: string;
    style?: string;
    scope?: string;
    list?: string;
    [data: `${"aria" | "data"}-${string}`]: string | number | boolean;
  };
declare global {
  namespace JSX {
    type Element = HTMLElement;
    type IntrinsicElements = { [K in keyof HTMLElementTagNameMap]: Props<HTMLElementTagNameMap[K]> };
    interface ElementChildrenAttribute {
      children: {};
    }
  }
}
