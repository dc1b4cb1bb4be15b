// The search dialog and the list of keyboard shortcuts.
import { admin, ask } from "./ask";
import type { admin as api } from "./api";
import { h } from "./dom";
import { brand } from "./me";
import { fullName } from "./names";
import { link, type Place } from "./place";

export interface Page {
  name: string;
  key: string;
  make: (at: Place) => HTMLElement;
}

export function search(pages: Record<string, Page>, members: () => api.Members["members"]) {
  const list = <ul role="listbox" id="hits" aria-label="Search results" />,
    field = (
      <input
        type="search"
        role="combobox"
        aria-expanded="true"
        aria-controls="hits"
        aria-label="Search"
        placeholder={brand.accounts ? "Queue or page" : "Queue, account, node or page"}
        autocomplete="off"
        spellcheck={false}
      />
    ) as HTMLInputElement;
  let hits: { text: string; kind: string; href: string }[] = [],
    at = 0,
    round = 0;
  const dialog = (
    <dialog
      class="palette"
      aria-label="Search"
      onClose={() => dialog.remove()}
      onClick={e => {
        if (e.target === dialog) dialog.close();
      }}
    >
      {field}
      {list}
    </dialog>
  ) as HTMLDialogElement;
  const open = (href: string) => {
    dialog.close();
    location.hash = href;
  };
  const mark = () =>
    [...list.children].forEach((li, i) => {
      li.setAttribute("aria-selected", String(i === at));
      if (i === at) (field.setAttribute("aria-activedescendant", li.id), li.scrollIntoView({ block: "nearest" }));
    });
  const show = () => {
    at = Math.min(at, Math.max(0, hits.length - 1));
    list.replaceChildren(
      ...hits.map((hit, i) => (
        <li role="option" id={`hit${i}`} onClick={() => open(hit.href)}>
          {hit.text}
          <span class="soft">{hit.kind}</span>
        </li>
      )),
    );
    mark();
  };
  const look = async () => {
    const text = field.value.trim(),
      mine = ++round,
      low = text.toLowerCase();
    const fixed = [
      ...Object.entries(pages)
        .filter(([, p]) => p.name.toLowerCase().includes(low))
        .map(([path, p]) => ({ text: p.name, kind: "page", href: link([path]) })),
      ...members()
        .filter(m => text && m.node.includes(text))
        .map(m => ({ text: m.node, kind: "node", href: link(["node", m.node]) })),
    ];
    hits = fixed;
    show();
    if (!text) return;
    const found = await ask<api.Queues>(
      admin("queues", { text, limit: 12, sort: "visible", deliveries: "nested" }),
    ).catch(() => undefined);
    if (mine !== round || !found) return;
    const owners = [...new Set(found.queues.map(q => q.account))].filter(a => a.includes(text));
    hits = [
      ...found.queues.map(q => ({
        text: fullName(q),
        kind: q.topic ? "topic" : "queue",
        href: link(["queue", q.account, q.queue]),
      })),
      ...owners.map(a => ({ text: a, kind: "account", href: link(["account", a]) })),
      ...fixed,
    ];
    show();
  };
  field.addEventListener("input", () => {
    at = 0;
    look();
  });
  field.addEventListener("keydown", e => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    if (by && hits.length) (e.preventDefault(), (at = (at + by + hits.length) % hits.length), mark());
    if (e.key === "Enter" && hits[at]) (e.preventDefault(), open(hits[at].href));
    if (e.key === "Escape") (e.preventDefault(), dialog.close()); // a search field would only be emptied
  });
  document.body.append(dialog);
  dialog.showModal();
  look();
}

export function help(pages: Record<string, Page>) {
  const keys: [string, string][] = [
    ["/ or Ctrl+K", "Search"],
    ...Object.values(pages).map((p): [string, string] => [`g ${p.key}`, p.name]),
    ["p", "Pause updates"],
    ["?", "Show this list"],
  ];
  const dialog = (
    <dialog aria-label="Keyboard shortcuts" onClose={() => dialog.remove()}>
      <h2>Keyboard shortcuts</h2>
      <dl class="keys">
        {keys.map(([key, what]) => [
          <dt>
            <kbd>{key}</kbd>
          </dt>,
          <dd>{what}</dd>,
        ])}
      </dl>
      <footer>
        <button type="button" onClick={() => dialog.close()}>
          Close
        </button>
      </footer>
    </dialog>
  ) as HTMLDialogElement;
  document.body.append(dialog);
  dialog.showModal();
}
