import { admin, allPages, ask } from "../ask";
import type { admin as api } from "../api";
import { confirm } from "../dialog";
import { h, say } from "../dom";
import { nameIn, textField } from "../fields";
import { me } from "../me";
import { burrow, command, empty, link, Part, type Place } from "../place";
import { refusals } from "../refusals";
import { Table } from "../table";
import { count, many, size, when } from "../text";

type Row = api.Accounts["accounts"][0];
export const orderTenant = (body: api.TenantOrder) =>
  ask<api.TenantChanged>(admin("tenants"), { method: "POST", body });
export const late = (missing: string[]) =>
  missing.length ? `; the change will reach ${missing.join(", ")} shortly` : "";
export const allKeys = async (tenant = ""): Promise<api.Key[]> =>
  (await allPages<api.Keys>("keys", { tenant })).flatMap(page => page.keys);

export function accounts(at: Place) {
  const seen = <span class="soft" />,
    keys = me.auth !== "none";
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
  let all: Row[] = [],
    isExact = true;
  const show = () => {
    const by = (at.get("sort") || "messages") as "messages",
      sign = at.get("order") === "up" ? 1 : -1,
      figure = (a: Row) => (at.get("sort") === "refused" ? refusals(a) : a[by]);
    table.set(
      all
        .filter(a => a.account.includes(at.get("text")))
        .sort((a, b) => (figure(a) < figure(b) ? -sign : figure(a) > figure(b) ? sign : 0)),
    );
    say(seen, many(table.rows.length, "account") + (isExact ? "" : "; some shards did not respond, so more may exist"));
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
        const name = textField("tenant", "", "", true);
        return confirm({
          title: "New account",
          button: "Create account",
          text: "You can then create keys on the account's page.",
          form: <label>Name{name}</label>,
          line: () => burrow("tenant", "create", name.value.trim() || "NAME"),
          order: async () => {
            const done = await orderTenant({ action: "create", tenant: nameIn(name) });
            return `Created ${done.tenant}${late(done.missing)}`;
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
      const found = (await allKeys()).filter(k => {
        const left = Date.parse(k.expires ?? "") - Date.now();
        return !k.disabled && left > 0 && left < 14 * 86400e3;
      });
      found.sort((a, b) => (a.expires! < b.expires! ? -1 : 1));
      ending.replaceChildren(
        ...found.map(k => (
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
    const pages = await allPages<api.Accounts>("accounts");
    all = pages.flatMap(page => page.accounts);
    isExact = pages.every(page => page.exact);
    table.root.hidden = !all.length;
    nothing.hidden = all.length > 0 || !isExact;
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
