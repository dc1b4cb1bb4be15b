// An operator's buttons on the page of an account.
import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { confirm, perform } from "../dialog";
import { h, say } from "../dom";
import { quantityIn } from "../fields";
import { burrow, Part, type Place } from "../place";
import { size } from "../text";
import { late, orderTenant } from "./accounts";

/** What may be ordered about a tenant; an account that is none has no buttons. */
export function tenantActions(at: Place, name: string) {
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
          ? perform(
              async () => `Resumed ${name}${late((await orderTenant({ action: "resume", tenant: name })).missing)}`,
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
        const value = fields[i].value.trim() ? quantityIn(fields[i], sized ? "bytes" : "count", text) : 0;
        Object.assign(body, { [id]: value });
      });
      const done = await orderTenant(body);
      return `Changed limits for ${now.tenant}${late(done.missing)}`;
    },
  });
}
