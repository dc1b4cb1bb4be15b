// The search dialog and the list of keyboard shortcuts.
import { admin, allPages, ask } from "./ask";
import type { admin as api } from "./api";
import { h } from "./dom";
import { brand } from "./me";
import { fullName } from "./names";
import { link, type Place } from "./place";
import { many } from "./text";

export interface Page {
  name: string;
  key: string;
  make: (at: Place) => HTMLElement;
}

const hitsMax = 12; // of each kind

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
    round = 0,
    accounts: Promise<api.Accounts[]> | undefined;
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
    const query = { text, limit: hitsMax, sort: "visible", deliveries: "nested" };
    const [found, accountPages] = await Promise.all([
      ask<api.Queues>(admin("queues", query)).catch(() => undefined),
      (accounts ??= allPages<api.Accounts>("accounts")).catch(() => (accounts = undefined)),
    ]);
    if (mine !== round) return;
    const queues = found?.queues ?? [];
    // The list of accounts lacks those whose queues are all empty.
    const owners = [
      ...new Set([...queues, ...(accountPages ?? []).flatMap(page => page.accounts)].map(a => a.account)),
    ].filter(a => a.includes(text));
    const rest = (page: string, isComplete: boolean | undefined, more: number) =>
      more > 0 || !isComplete
        ? [
            {
              text: more > 0 ? many(more, `more ${page}`) : `Some ${page}s could not be searched`,
              kind: "list",
              href: link([`${page}s`], { text }),
            },
          ]
        : [];
    hits = [
      ...queues.map(q => ({
        text: fullName(q),
        kind: q.topic ? "topic" : "queue",
        href: link(["queue", q.account, q.queue]),
      })),
      ...owners.slice(0, hitsMax).map(a => ({ text: a, kind: "account", href: link(["account", a]) })),
      ...fixed,
      ...rest("queue", found?.complete, (found?.total ?? 0) - hitsMax),
      ...rest("account", brand.accounts || accountPages?.every(page => page.exact), owners.length - hitsMax),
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
