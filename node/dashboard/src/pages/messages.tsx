import { admin, again, answer, ask, queuePath } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, order } from "../dialog";
import { h, say } from "../dom";
import { may, me } from "../me";
import { burrow, command, empty, Part, type Place } from "../place";
import { Table } from "../table";
import { age, count, full, many, size, when, word } from "../text";
import { body } from "./message_body";

type Seen = api.MessageSeen;
const kind = (type: string) =>
  type.includes("json")
    ? "json"
    : type.startsWith("text/")
      ? type.slice(5).split(";")[0].replace("plain", "text")
      : type.split(";")[0] || "bytes";
export const preview = (m: Seen) =>
  m.preview === null
    ? me.bodies
      ? "(open to view)"
      : "(not shown)"
    : m.preview_encoding
      ? `(binary) ${m.preview}`
      : m.preview.replace(/\s+/g, " ");
const page = 100,
  textMax = 1024 * 1024;

const hiddenWhy = (account: string) =>
  `Message bodies are hidden from operators (dashboard.bodies). Use a key for ${account} to read them.`;

export function messages(at: Place, account: string, queue: string) {
  const path = queuePath(account, queue),
    side = <aside class="detail" hidden={true} aria-label="Message" />;
  const before: string[] = []; // where the pages before this one began, as far as they were seen
  let list: Seen[] = [],
    next: string | null = null;
  const table = new Table<Seen>(
    "Messages",
    [
      { name: "Id", text: true, part: 2, show: m => m.id },
      {
        name: "State",
        text: true,
        part: 1.5,
        show: m => m.state,
        tone: m => (m.state === "visible" ? "ok" : m.state === "claimed" ? "warn" : "soft"),
      },
      { name: "Age", part: 1.2, show: m => age((Date.now() - Date.parse(m.created)) / 1000) },
      { name: "Claims", show: m => count(m.claims), tone: m => (m.claims > 2 ? "warn" : ""), wide: true },
      { name: "Type", text: true, show: m => kind(m.type), wide: true },
      { name: "Size", show: m => size(m.size), wide: true },
      { name: "Body", text: true, part: 3.5, show: preview, wide: true },
      { name: "Error", text: true, part: 2, show: m => m.last_error?.text ?? "", tone: () => "bad", wide: true },
    ],
    { key: m => m.id, open: m => open(m.id) },
    at.end,
  );

  const id = (
    <input
      type="search"
      placeholder="Id prefix"
      aria-label="Id prefix"
      value={at.get("id")}
      onInput={() => {
        at.set("id", id.value);
        fresh();
      }}
    />
  ) as HTMLInputElement;
  const chips = ["", "visible", "claimed", "delayed"].map(state => (
    <button
      type="button"
      aria-pressed={String(at.get("state") === state)}
      onClick={() => {
        at.set("state", state);
        chips.forEach(c => c.setAttribute("aria-pressed", String(c.textContent === (state || "all"))));
        fresh();
      }}
    >
      {state || "all"}
    </button>
  ));
  const ways = [
    ["", "Oldest first"],
    ["newest", "Newest first"],
  ].map(([order, text]) => (
    <button
      type="button"
      aria-pressed={String(at.get("order") === order)}
      onClick={e => {
        at.set("order", order);
        ways.forEach(w => w.setAttribute("aria-pressed", String(w === e.currentTarget)));
        fresh();
      }}
    >
      {text}
    </button>
  )) as HTMLElement[];
  const line = command(burrow("queue", "messages", `${account}/${queue}`));
  const seen = <span class="soft" />,
    nothing = empty("No matching messages.", burrow("queue", "put", `${account}/${queue}`, "a message"));
  const go = (after: string) => {
    at.set("after", after);
    again();
    scrollTo(0, 0);
  };
  const back = (
      <button type="button" onClick={() => go(before.pop() ?? "")}>
        Previous
      </button>
    ),
    further = (
      <button
        type="button"
        onClick={() => {
          before.push(at.get("after"));
          go(next!);
        }}
      >
        Next
      </button>
    );
  const fresh = () => {
    before.length = 0;
    go("");
  };

  const part = new Part(
    <div>
      {table.root}
      {nothing}
      <div class="pages">
        {back}
        {further}
      </div>
    </div>,
  );
  at.keep(3, part, async () => {
    const got = await ask<api.Messages>(
      admin("messages", {
        account,
        queue,
        state: at.get("state"),
        id: at.get("id"),
        order: at.get("order"),
        limit: page,
        after: at.get("after"),
      }),
    ).catch(e => {
      if (e.status === 404) return { messages: [], looked_at: 0, next: null } as api.Messages;
      throw e;
    });
    ({ messages: list, next } = got);
    table.set(list);
    line.to(
      burrow(
        "queue",
        "messages",
        `${account}/${queue}`,
        ...["state", "id"].flatMap(n => at.get(n) && [`--${n}`, at.get(n)]),
        !!at.get("order") && "--newest",
      ),
    );
    table.root.hidden = !list.length;
    nothing.hidden = list.length > 0;
    further.hidden = !next;
    back.hidden = !at.get("after");
    say(
      seen,
      (!at.get("after") ? "" : before.length ? `Page ${count(before.length + 1)}, ` : "Later page, ") +
        many(list.length, "message") +
        (next ? "; more available" : "") +
        (got.looked_at > list.length ? `; ${count(got.looked_at)} scanned` : ""),
    );
  });

  // ---- one of them, opened: it is only read, so nothing is claimed by looking
  const open = async (which: string) => {
    at.set("open", which);
    side.hidden = false;
    side.replaceChildren(<p class="soft">Loading…</p>);
    try {
      side.replaceChildren(
        await detail(
          path,
          account,
          queue,
          which,
          list.find(m => m.id === which),
          close,
        ),
      );
    } catch (e) {
      side.replaceChildren(
        <h2>{which}</h2>,
        <p>{(e as Error).message}</p>,
        <button type="button" onClick={close}>
          Close
        </button>,
      );
    }
    side.querySelector("button")?.focus({ preventScroll: true });
    side.scrollIntoView({ block: "nearest" }); // on narrow screens it stands above the list
  };
  const close = () => {
    at.set("open", "");
    side.hidden = true;
  };
  side.addEventListener("keydown", e => e.key === "Escape" && close());
  if (at.get("open")) open(at.get("open"));
  return (
    <div>
      <div class="filters">
        <div class="choice" role="group" aria-label="State">
          {chips}
        </div>
        <div class="choice" role="group" aria-label="Order">
          {ways}
        </div>
        {id}
        {seen}
      </div>
      <div class="beside">
        {part.root}
        {side}
      </div>
      {!me.bodies && <p class="soft">{hiddenWhy(account)}</p>}
      <p class="as soft">CLI equivalent: {line}</p>
    </div>
  );
}

/** In words, what keeps a message back; the first is what hides it. */
function reasons({ reasons: all, exact, taken_per_second: pace }: api.Why): string[] {
  const until = (at: string | null) =>
    at ? `${when(at)}, in ${age((Date.parse(at) - Date.now()) / 1000, true)}` : "–";
  const words: Record<api.Why["reasons"][0]["reason"], (r: api.Why["reasons"][0]) => string> = {
    claimed: r =>
      `A worker has claimed this message until ${until(r.until)}. ` +
      `It has been claimed ${r.count === 1 ? "once" : `${count(r.count)} times`}.`,
    delayed: r => `This message is delayed until ${until(r.until)}.`,
    backoff: r => `This message is in back-off until ${until(r.until)}, after ${many(r.count!, "attempt")}.`,
    rate: r =>
      `The queue's rate of ${many(r.count!, "message")} per ${age(r.period!, true)} is used up. ` +
      `The next message is due ${when(r.until!)}.`,
    expires_first: r => `This message will expire before it is due: ${until(r.until)}.`,
    taking_paused: () => "Takes from this queue are paused.",
    claimed_max: r => `Workers have reached the limit of ${many(r.count!, "claimed message")}.`,
    nobody_takes: () => "No worker has taken a message from this queue in the last minute.",
    group_claimed: r => `This message is behind ${r.message} in its group, which is claimed until ${until(r.until)}.`,
    group_delayed: r => `This message is behind ${r.message} in its group, which is delayed until ${until(r.until)}.`,
    group_turns: r => `This message's group is served in turn with ${many(r.count!, "other group")}.`,
    others_first: r =>
      `${exact ? "" : "At least "}${many(r.count!, "message")} ${r.count === 1 ? "is" : "are"} ahead of this one` +
      (pace
        ? `: ${r.count! < pace ? "less than a second" : `about ${age(r.count! / pace, true)}`} at the current rate.`
        : "."),
  };
  return all.length
    ? all.map(r => words[r.reason](r))
    : ["Nothing is blocking this message. The next worker will receive it."];
}

async function detail(
  path: string,
  account: string,
  queue: string,
  id: string,
  row: Seen | undefined,
  close: () => void,
) {
  const one = `${path}/${encodeURIComponent(id)}`,
    name = `${account}/${queue}/${id}`;
  const seen =
      row ??
      (await ask<api.Messages>(admin("messages", { account, queue, id, limit: 200 }))).messages.find(m => m.id === id),
    whole = me.bodies && (seen?.size ?? 0) <= textMax;
  const got = await answer(`${one}?detail=${whole ? "full" : "attributes"}`),
    m = (await got.json()) as native.MessageFull,
    etag = got.headers.get("etag") ?? "";
  const from = seen?.dead_letter ?? m.dead_letter,
    failure = m.last_error ?? seen?.last_error,
    claims = seen ?? m;
  const facts: [string, string | false | null | undefined][] = [
    ["Type", seen?.type ?? m.content_type],
    ["Created", full(claims.created)],
    ["Expires", claims.expires ? full(claims.expires) : "never"],
    ["Claims", `${claims.claims}${claims.claims_total > claims.claims ? `, ${claims.claims_total} in total` : ""}`],
    ["Hidden for", !!m.hide && age(m.hide, true)],
    ["Last error", failure && `${failure.text} (${when(failure.at)})`],
    ["Group", m.group],
    ...Object.entries(m.meta ?? {}),
    ["Trace", m.trace?.traceparent],
    ["Dead letter", from && `from ${from.queue}, ${from.reason}, ${when(from.at)}`],
  ];
  const curl = (of: string, how = "") =>
    `curl ${how}${me.auth !== "none" ? '-H "Authorization: Bearer $KEY" ' : ""}` +
    word(new URL(`../${of}`, location.href).href);
  const remove = () =>
    confirm({
      title: `Delete ${id}`,
      button: "Delete message",
      danger: true,
      text: `${name} will be deleted permanently.${m.hide ? " A worker may have claimed it." : ""}`,
      line: () => curl(one, "-X DELETE "),
      order: async () => {
        await ask(one, { method: "DELETE", match: etag });
        again();
        close();
        return `Deleted ${name}`;
      },
    });
  const release = () => order(`${one}?hide=0`, { method: "POST", match: etag }, `${name} is now visible`).then(again);
  const why = await ask<api.Why>(admin("why", { account, queue, id }));
  return (
    <div>
      <div class="title">
        <h2 class="mono">{id}</h2>
        <button type="button" class="quiet" aria-label="Close" onClick={close}>
          ×
        </button>
      </div>
      <div class="why">
        <b>Delivery status</b>
        {[...reasons(why), ...why.notes].map(text => (
          <p>{text}</p>
        ))}
      </div>
      {whole ? (
        body(m)
      ) : (
        <p>{me.bodies ? `The body is too large to display (${size(seen!.size)}).` : hiddenWhy(account)}</p>
      )}
      <div class="actions">
        {me.bodies && (
          <a class="button" download={id} href={`../${one}?detail=body`}>
            Download
          </a>
        )}
        {may("take") && m.hide > 0 && (
          <button type="button" onClick={release}>
            Make visible
          </button>
        )}
        {may("take") && [
          (me.bodies || m.hide > 0) && <i class="apart" />,
          <button type="button" class="danger" onClick={remove}>
            Delete…
          </button>,
        ]}
      </div>
      <dl>{facts.map(([term, text]) => text && [<dt>{term}</dt>, <dd>{text}</dd>])}</dl>
      {me.bodies && command(curl(`${one}?detail=body`))}
    </div>
  );
}
