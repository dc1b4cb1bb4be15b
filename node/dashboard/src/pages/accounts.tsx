import { admin, again, ask, Refusal } from "../ask";
import type { admin as api, native } from "../api";
import { confirm, tell } from "../dialog";
import { h, Rows, say, tone } from "../dom";
import { brand, me } from "../me";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { Table } from "../table";
import { shortList } from "./overview";
import { age, bytes, count, many, seconds, share, size, when } from "../text";

type Row = api.Accounts["accounts"][0];
const reasons: [keyof Row["refused"], string][] = [
  ["rate", "over a rate limit"],
  ["limit", "over another limit"],
  ["rights", "denied access"],
];
const refusals = (a: Row) => reasons.reduce((n, [why]) => n + a.refused[why], 0);
const orderTenant = (body: api.TenantOrder) => ask<api.TenantChanged>(admin("tenants"), { method: "POST", body });
const orderKey = (body: api.KeyOrder) => ask<api.KeyChanged>(admin("keys"), { method: "POST", body });
const late = (missing: string[]) => (missing.length ? `; the change will reach ${missing.join(", ")} shortly` : "");

export function accounts(at: Place) {
  const seen = <span class="soft" />,
    keys = me.auth === "keys";
  const table = new Table<Row>(
    "Accounts",
    [
      {
        name: "Account",
        sort: "account",
        text: true,
        part: 3,
        show: a => a.account,
        link: a => link(["account", a.account]),
      },
      { name: "Messages", sort: "messages", show: a => count(a.messages) },
      { name: "Queues", sort: "queues", show: a => count(a.queues) },
      { name: "Size", sort: "bytes", show: a => size(a.bytes), wide: true },
      {
        name: "Rejected (1 h)",
        sort: "refused",
        part: 1.3,
        show: a => count(refusals(a)),
        tone: a => (refusals(a) ? "warn" : "soft"),
        wide: true,
      },
      ...(keys
        ? [
            {
              name: "State",
              text: true,
              show: (a: Row) =>
                a.deleted ? "being deleted" : a.suspended ? "suspended" : a.tenant ? "" : "not a tenant",
              tone: () => "warn",
              wide: true,
            },
          ]
        : []),
    ],
    {
      key: a => a.account,
      sort: { by: at.get("sort") || "messages", down: at.get("order") !== "up" },
      sorted: (by, down) => {
        at.set("sort", by);
        at.set("order", down ? "down" : "up");
        show();
      },
    },
    at.end,
  );
  let all: Row[] = [];
  const show = () => {
    const by = (at.get("sort") || "messages") as "messages",
      sign = at.get("order") === "up" ? 1 : -1,
      figure = (a: Row) => (at.get("sort") === "refused" ? refusals(a) : a[by]);
    table.set(
      all
        .filter(a => a.account.includes(at.get("text")))
        .sort((a, b) => (figure(a) < figure(b) ? -sign : figure(a) > figure(b) ? sign : 0)),
    );
    say(seen, many(table.rows.length, "account"));
  };
  const field = (
    <input
      type="search"
      placeholder="Filter by name"
      aria-label="Filter by name"
      value={at.get("text")}
      onInput={() => {
        at.set("text", field.value);
        show();
      }}
    />
  ) as HTMLInputElement;
  const create = keys && (
    <button
      type="button"
      class="main"
      onClick={() => {
        const name = (<input type="text" required={true} aria-label="Name" />) as HTMLInputElement;
        return confirm({
          title: "New account",
          button: "Create account",
          text: "You can then create keys on the account's page.",
          form: <label>Name{name}</label>,
          line: () => burrow("tenant", "create", name.value || "NAME"),
          order: async () => {
            const done = await orderTenant({ action: "create", tenant: name.value });
            again();
            return `Created ${name.value}${late(done.missing)}`;
          },
        });
      }}
    >
      New account…
    </button>
  );
  const ending = <ul class="events" />,
    soon = (
      <section hidden={true}>
        <h2>Keys that expire within 14 days</h2>
        {ending}
      </section>
    );
  if (keys)
    at.keep(60, new Part(<i />), async () => {
      const found: api.Key[] = [];
      for (let after = "", pages = 0; pages < 20; ++pages) {
        const page = await ask<api.Keys>(admin("keys", { after }));
        found.push(
          ...page.keys.filter(
            k =>
              k.expires &&
              !k.disabled &&
              Date.parse(k.expires) < Date.now() + 14 * 86400e3 &&
              Date.parse(k.expires) > Date.now(),
          ),
        );
        if (!page.next) break;
        after = page.next;
      }
      found.sort((a, b) => (a.expires! < b.expires! ? -1 : 1));
      ending.replaceChildren(
        ...found.slice(0, 8).map(k => (
          <li>
            <time class="soft">{when(k.expires)}</time>
            <span>
              {k.tenant ? <a href={link(["account", k.tenant])}>{k.tenant}</a> : "operators"}: {k.label || k.id}
            </span>
          </li>
        )),
      );
      soon.hidden = !found.length;
    });
  const nothing = empty(
    "No account has any messages. You do not need to create an account before you send one:",
    "burrow queue put demo/jobs 'first message'",
  );
  const part = new Part(
    <div>
      {table.root}
      {nothing}
    </div>,
  );
  at.keep(10, part, async () => {
    const found: Row[] = [];
    for (let after = ""; found.length < 20000;) {
      const page = await ask<api.Accounts>(admin("accounts", { after }));
      found.push(...page.accounts);
      if (!page.next) break;
      after = page.next;
    }
    all = found;
    table.root.hidden = !all.length;
    nothing.hidden = all.length > 0;
    show();
  });
  return (
    <div>
      <div class="title">
        <h1>Accounts</h1>
        {seen}
        {create && <div class="actions">{create}</div>}
      </div>
      <div class="filters">{field}</div>
      {part.root}
      {soon}
      <p class="as soft">CLI equivalent: {command(burrow("tenant", "usage"))}</p>
    </div>
  );
}

const limits: [string, string, (n: number | null) => string][] = [
  ["requests", "Requests per second", count],
  ["bytes", "Bytes per second", size],
  ["queues", "Queues", count],
  ["stored_bytes", "Storage", size],
  ["waiters", "Long polls", count],
];

export function account(at: Place) {
  const [, name = me.account] = at.path,
    keys = me.auth === "keys" && !brand.accounts;
  const bars = new Rows<[string, string, native.Limit | undefined, (n: number | null) => string]>(
    <ul class="limits" />,
    ([id]) => id,
    ([, text]) => {
      const meter = (<meter min={0} max={1} high={0.8} optimum={0} aria-label={text} />) as HTMLMeterElement,
        said = <span />;
      return {
        element: (
          <li>
            <b>{text}</b>
            {meter}
            {said}
          </li>
        ),
        fill: ([, , limit, show]) => {
          meter.value = limit?.limit ? Math.min(1, (limit.used ?? 0) / limit.limit) : 0;
          meter.hidden = !limit?.limit || limit.used === undefined;
          say(
            said,
            !limit
              ? "–"
              : (limit.used === undefined
                  ? limit.limit
                    ? "at most "
                    : ""
                  : `${show(limit.used)}${limit.limit ? " of " : " used, "}`) +
                  (limit.limit ? show(limit.limit) : "no limit") +
                  (limit.used && limit.limit && limit.used * 100 >= limit.limit
                    ? `, ${share(limit.used, limit.limit)}`
                    : ""),
          );
        },
      };
    },
  );
  const use = new Part(
    <section>
      <h2>Limits</h2>
      {bars.root}
    </section>,
  );
  at.keep(3, use, async () => {
    const all = await ask<Record<string, native.Limit>>(`v1.0/${encodeURIComponent(name)}/~limits`);
    bars.set(limits.map(([id, text, show]) => [id, text, all[id], show]));
  });
  const state = <span class="state" data-tone="bad" />,
    refused = <p />,
    tiles = Object.fromEntries(["Messages", "Queues", "Size", "Rejected (1 h)"].map(title => [title, <b>–</b>]));
  const now = new Part(
    <div>
      <div class="tiles small">
        {Object.entries(tiles).map(([title, b]) => (
          <div class="tile">
            <span>{title}</span>
            {b}
          </div>
        ))}
      </div>
      {refused}
    </div>,
  );
  at.keep(5, now, async () => {
    const mine = (
      await ask<api.Accounts>(admin("accounts", { account: name })).catch(e => {
        if (e.status === 404) return { accounts: [] };
        throw e;
      })
    ).accounts[0];
    say(state, mine?.deleted ? "being deleted" : mine?.suspended ? "suspended" : "");
    [
      count(mine?.messages ?? 0),
      count(mine?.queues ?? 0),
      size(mine?.bytes ?? 0),
      count(mine ? refusals(mine) : 0),
    ].forEach((text, i) => say(Object.values(tiles)[i], text));
    const all = mine
      ? reasons.filter(([why]) => mine.refused[why]).map(([why, text]) => `${count(mine.refused[why])} ${text}`)
      : [];
    say(
      refused,
      mine?.suspended
        ? "All requests for this account are rejected until an operator resumes it."
        : all.length
          ? `Requests rejected in the last hour: ${all.join(", ")}.`
          : "",
    );
    refused.hidden = !refused.textContent;
    tone(refused, "warn");
  });
  const largest = shortList(),
    queues = new Part(<div>{largest.root}</div>);
  at.keep(5, queues, async () =>
    largest.set(
      "Largest queues",
      (await ask<api.Queues>(admin("queues", { account: name, sort: "visible", limit: 8 }))).queues,
    ),
  );
  return (
    <div>
      <div class="title">
        <h1>{name}</h1>
        {state}
        <div class="actions">
          <a class="button" href={link(["queues"], { account: name })}>
            Queues
          </a>
          {keys && tenantActions(at, name)}
        </div>
      </div>
      {now.root}
      <div class="two">
        {queues.root}
        {use.root}
      </div>
      {keys
        ? keyList(at, name)
        : !brand.accounts && <p class="soft">Keys and per-account limits require auth = keys.</p>}
      {!brand.accounts && <p class="as soft">CLI equivalent: {command(burrow("tenant", "usage", name))}</p>}
    </div>
  );
}

/** What may be ordered about a tenant; an account that is none has no buttons. */
function tenantActions(at: Place, name: string) {
  let mine: api.Tenant | undefined;
  const limits = (
    <button type="button" onClick={() => mine && changeLimits(mine)}>
      Change limits…
    </button>
  );
  const suspend = (
    <button
      type="button"
      class="danger"
      onClick={() =>
        mine?.suspended
          ? orderTenant({ action: "resume", tenant: name }).then(
              done => {
                again();
                tell(`Resumed ${name}${late(done.missing)}`);
              },
              (e: Error) => tell(e.message),
            )
          : confirm({
              title: `Suspend ${name}`,
              button: `Suspend ${name}`,
              danger: true,
              name,
              text: `All requests for ${name} will be rejected. Its messages are kept.`,
              line: () => burrow("tenant", "suspend", name),
              order: async () => {
                const done = await orderTenant({ action: "suspend", tenant: name });
                again();
                return `Suspended ${name}${late(done.missing)}`;
              },
            })
      }
    >
      Suspend…
    </button>
  );
  const all = (
    <span class="actions" hidden={true}>
      {limits}
      <i class="apart" />
      {suspend}
    </span>
  );
  at.keep(10, new Part(<i />), async () => {
    mine = (await ask<api.Tenants>(admin("tenants"))).tenants.find(t => t.tenant === name);
    all.hidden = !mine || mine.deleted;
    say(suspend, mine?.suspended ? "Resume" : "Suspend…");
  });
  return all;
}

function changeLimits(now: api.Tenant) {
  const figures: [keyof api.Tenant & keyof api.TenantOrder, string, boolean][] = [
    ["requests", "Requests per second", false],
    ["bytes", "Bytes per second", true],
    ["queues", "Queues", false],
    ["stored_bytes", "Storage", true],
  ];
  const fields = figures.map(([id, , sized]) => (
    <input
      type="text"
      name={id}
      placeholder={sized ? "default, or a size such as 64MiB" : "default"}
      value={now[id] ? (sized ? size(now[id] as number).replace(/\.0 /, " ") : String(now[id])) : ""}
    />
  )) as HTMLInputElement[];
  const before = fields.map(f => f.value);
  return confirm({
    title: `Limits for ${now.tenant}`,
    button: `Change limits for ${now.tenant}`,
    text: "Limits apply to the cluster as a whole. The defaults come from the node's settings.",
    line: () =>
      burrow(
        "tenant",
        "set",
        now.tenant,
        ...figures.flatMap(([id], i) =>
          fields[i].value === before[i] ? [] : [`--${id.replace("_", "-")}`, fields[i].value || "0"],
        ),
      ),
    form: (
      <div class="form">
        {figures.map(([, text], i) => (
          <label>
            {text}
            {fields[i]}
          </label>
        ))}
      </div>
    ),
    order: async () => {
      const body: api.TenantOrder = { action: "set", tenant: now.tenant };
      figures.forEach(([id, text, sized], i) => {
        if (fields[i].value === before[i]) return; // a size is shown rounded
        const value = fields[i].value.trim() ? (sized ? bytes : Number)(fields[i].value) : 0;
        if (value === null || !Number.isInteger(value) || value < 0)
          throw new Refusal(0, text, sized ? "Enter a size, such as 64MiB." : "Enter a whole number.");
        Object.assign(body, { [id]: value });
      });
      const done = await orderTenant(body);
      again();
      return `Changed limits for ${now.tenant}${late(done.missing)}`;
    },
  });
}

/** A secret is shown this once, and stays until somebody says that they have it. */
const reveal = (made: api.KeyChanged, text: string) =>
  confirm({
    title: "New key",
    button: "I have saved the key",
    text: (
      <div>
        <p>{text}</p>
        {command(made.token!)}
      </div>
    ),
  });

function rotate(k: api.Key) {
  const overlap = (<input type="text" value="1d" aria-label="Old key expires after" />) as HTMLInputElement;
  let made: api.KeyChanged | undefined;
  return confirm({
    title: `Rotate ${k.id}`,
    button: "Rotate key",
    text: `The new key has the same permissions as ${k.id}. Its secret is shown only once.`,
    form: <label>Old key expires after (such as 1h or 7d; 0 for immediately){overlap}</label>,
    line: () => burrow("key", "rotate", k.id, "--overlap", overlap.value),
    order: async () => {
      const left = seconds(overlap.value);
      if (left === null) throw new Refusal(0, "Invalid expiry for the old key", "Enter a duration, such as 1h or 7d.");
      made = await orderKey({ action: "rotate", id: k.id, overlap_s: left });
      again();
    },
  }).then(done =>
    done && made
      ? reveal(made, "Give this key to the clients that use the old one. It will not be shown again.")
      : done,
  );
}

const roles = ["reader", "producer", "consumer", "owner"];
function keyList(at: Place, tenant: string) {
  const make = () => {
    const role = (
        <select aria-label="Role">
          {roles.map(r => (
            <option selected={r === "consumer"}>{r}</option>
          ))}
        </select>
      ) as HTMLSelectElement,
      label = (<input type="text" placeholder="who uses this key" aria-label="Label" />) as HTMLInputElement,
      ends = (
        <input type="text" placeholder="90d, or empty for never" aria-label="Expires after" />
      ) as HTMLInputElement;
    let made: api.KeyChanged | undefined;
    return confirm({
      title: `New key for ${tenant}`,
      button: "Create key",
      text: "The secret is shown only once.",
      form: (
        <div class="form">
          <label>Role{role}</label>
          <label>Label{label}</label>
          <label>Expires after{ends}</label>
        </div>
      ),
      line: () =>
        burrow(
          "key",
          "create",
          tenant,
          "--role",
          role.value,
          ...(label.value ? ["--label", label.value] : []),
          ...(ends.value ? ["--expires", ends.value] : []),
        ),
      order: async () => {
        made = await orderKey({
          action: "create",
          tenant,
          role: role.value as api.Role,
          label: label.value,
          ...(ends.value ? { expires_s: seconds(ends.value) ?? -1 } : {}),
        });
        again();
      },
    }).then(done => done && made && reveal(made, "Save this key now. It will not be shown again."));
  };
  const rows = new Rows<api.Key>(
    <tbody />,
    k => k.id,
    k => {
      const cells = [<td class="text" />, <td class="text wide" />, <td class="text wide" />],
        state = <td class="text" />;
      const change = (action: "disable" | "enable" | "delete", said: string) =>
        orderKey({ action, id: k.id }).then(
          done => {
            again();
            tell(`${k.id} ${said}${late(done.missing)}`);
          },
          (e: Error) => tell(e.message),
        );
      let off = false;
      const toggle = (
        <button type="button" onClick={() => (off ? change("enable", "is enabled") : change("disable", "is disabled"))}>
          Disable
        </button>
      );
      const remove = (
        <button
          type="button"
          class="danger"
          onClick={() =>
            confirm({
              title: `Delete ${k.id}`,
              button: "Delete key",
              danger: true,
              text: `Requests that use the key ${k.label || k.id} will be rejected.`,
              line: () => burrow("key", "delete", k.id),
              order: () =>
                orderKey({ action: "delete", id: k.id }).then(() => {
                  again();
                  return `Deleted ${k.id}`;
                }),
            })
          }
        >
          Delete…
        </button>
      );
      return {
        element: (
          <tr>
            <td class="text mono">{k.id}</td>
            {cells}
            {state}
            <td>
              <div class="actions">
                {k.certificate === null && (
                  <button type="button" onClick={() => rotate(k)}>
                    Rotate…
                  </button>
                )}
                {toggle}
                {remove}
              </div>
            </td>
          </tr>
        ),
        fill: now => {
          off = now.disabled;
          [now.role, now.label || "–", now.last_used ? when(now.last_used) : "no use recorded"].forEach((text, i) =>
            say(cells[i], text),
          );
          const left = now.expires ? (Date.parse(now.expires) - Date.now()) / 1000 : Infinity;
          say(
            state,
            now.disabled ? "disabled" : left < 0 ? "expired" : left < Infinity ? `expires in ${age(left)}` : "active",
          );
          tone(state, now.disabled || left < 0 ? "bad" : left < 14 * 86400 ? "warn" : "ok");
          say(toggle, off ? "Enable" : "Disable");
        },
      };
    },
  );
  const none = <p class="soft">This account has no keys.</p>,
    part = new Part(
      <div class="log">
        <table class="keys" aria-label="Keys">
          <thead>
            <tr>
              <th class="text" scope="col">
                Key
              </th>
              <th class="text" scope="col">
                Role
              </th>
              <th class="text wide" scope="col">
                Label
              </th>
              <th class="text wide" scope="col">
                Last used
              </th>
              <th class="text" scope="col">
                State
              </th>
              <th />
            </tr>
          </thead>
          {rows.root}
        </table>
        {none}
      </div>,
    );
  at.keep(5, part, async () => {
    const { keys } = await ask<api.Keys>(admin("keys", { tenant })).catch(e => {
      if (e.status === 404) return { keys: [], next: null };
      throw e;
    });
    rows.set(keys);
    none.hidden = keys.length > 0;
  });
  return (
    <section>
      <div class="title">
        <h2>Keys</h2>
        <div class="actions">
          <button type="button" onClick={make}>
            New key…
          </button>
        </div>
      </div>
      {part.root}
    </section>
  );
}
