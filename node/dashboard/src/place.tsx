// Where somebody is: the page, what its address says, and what goes on until they leave. And the states that a part of
// a page may be in: loading, empty, failed, not allowed.
import { again, every, isDenial, type Refusal } from "./ask";
import { h, say, type Child } from "./dom";
import { brand } from "./me";
import { when, word } from "./text";

export const link = (path: string[], query: Record<string, string | undefined> = {}) => {
  const given = new URLSearchParams(Object.entries(query).filter((one): one is [string, string] => !!one[1]));
  return `#${path.map(encodeURIComponent).join("/")}${String(given) ? `?${given}` : ""}`;
};

export class Place {
  private leaving = new AbortController();
  readonly end = this.leaving.signal;
  constructor(
    readonly path: string[],
    readonly query: URLSearchParams,
  ) {}

  leave() {
    this.leaving.abort();
  }
  get(name: string) {
    return this.query.get(name) ?? "";
  }
  /** All that one sees is in the address, so that a link shows a colleague the same. */
  set(name: string, ...values: string[]) {
    this.query.delete(name);
    for (const value of values) if (value) this.query.append(name, value);
    history.replaceState(null, "", link(this.path) + (String(this.query) && `?${this.query}`));
  }
  /** Fills a part of the page now and again. */
  keep(seconds: number, part: Part, what: () => Promise<void>) {
    every(
      seconds,
      this.end,
      async () => {
        await what();
        part.ready();
      },
      why => part.failed(why),
    );
  }
}

/** A line of the shell that shows or does the same, and a button that copies it. */
export function command(line: string) {
  const text = <code>{line}</code>;
  const button = (
    <button
      type="button"
      class="quiet"
      aria-label={`Copy: ${line}`}
      onClick={async () => {
        const copied = await navigator.clipboard?.writeText(line).then(
          () => true,
          () => false,
        );
        if (!copied) getSelection()!.selectAllChildren(text); // the clipboard is for safe origins alone
        say(button, copied ? "Copied" : "Selected");
        setTimeout(() => say(button, "Copy"), 1500);
      }}
    >
      Copy
    </button>
  );
  const root = (
    <span class="command">
      {text}
      {button}
    </span>
  );
  return Object.assign(root, {
    to(next: string) {
      line = next;
      say(text, next);
      button.setAttribute("aria-label", `Copy: ${next}`);
    },
  });
}
export const burrow = (...words: (string | false)[]) =>
  ["burrow", ...words.filter((w): w is string => !!w).map(word)].join(" ");

/** Content that is shown once it is there. If an update fails, its values stay, and are marked as old. A denial, or a
 *  failure before anything was shown, takes its place. */
export class Part {
  private note = (<div class="note" hidden={true} />);
  root: HTMLElement;
  private loadedAt = 0; // 0 while the content is hidden

  constructor(private content: HTMLElement) {
    content.hidden = true;
    this.root = (
      <div class="part" aria-busy="true">
        {this.note}
        {content}
      </div>
    );
    setTimeout(() => this.loadedAt || this.note.textContent || this.tell(<p class="soft">Loading…</p>), 500);
  }
  private tell(...what: Child[]) {
    this.note.replaceChildren(...(what as Node[]));
    this.note.hidden = false;
  }
  ready() {
    this.loadedAt = Date.now();
    this.content.classList.remove("old");
    this.content.hidden = false;
    this.note.hidden = true;
    this.root.removeAttribute("aria-busy");
  }
  failed(why: Refusal) {
    if (this.loadedAt && !isDenial(why)) {
      this.content.classList.add("old");
      return this.tell(<p data-tone="bad">{`Not updated since ${when(this.loadedAt)}. ${why.text}`}</p>);
    }
    this.loadedAt = 0;
    this.content.hidden = true;
    this.root.removeAttribute("aria-busy");
    this.tell(
      <h2>{why.status === 403 ? "Access denied" : why.title}</h2>,
      <p>
        {why.status === 403 && !why.detail.includes("is suspended")
          ? `${why.detail} Ask ${brand.accounts ? "the service operator" : "an operator"} for a key that has access.`
          : why.detail}
      </p>,
      <p class="soft">
        {why.id && `Request id: ${why.id}. `}
        {why.type && <a href={`..${why.type}`}>About this error</a>}
      </p>,
      <button type="button" onClick={again}>
        Retry
      </button>,
    );
  }
}

/** Says that nothing is there, and the line that would change it. */
export const empty = (text: string, line?: string) => (
  <div class="empty">
    <p>{text}</p>
    {line && command(line)}
  </div>
);
