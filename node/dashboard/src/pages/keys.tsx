import { admin, ask, unlessMissing } from "../ask";
import type { admin as api } from "../api";
import { confirm, perform } from "../dialog";
import { h, Rows, say, tone } from "../dom";
import { choice, durationIn, flag, quantityIn } from "../fields";
import { burrow, command, Part, type Place } from "../place";
import { age, when } from "../text";
import { allKeys, late } from "./accounts";

function orderKey(body: api.KeyOrder): Promise<api.KeyChanged> {
  const retry = body.action === "create" || body.action === "rotate" ? "never" : undefined;
  return ask(admin("keys"), { method: "POST", body, retry });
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
      const left = quantityIn(overlap, "seconds", "Invalid expiry for the old key");
      made = await orderKey({ action: "rotate", id: k.id, overlap_s: left });
    },
  }).then(done =>
    done && made
      ? reveal(made, "Give this key to the clients that use the old one. It will not be shown again.")
      : done,
  );
}

const details = ["Label", "Role", "Queues", "Last used"];
const roles = ["reader", "producer", "consumer", "worker", "owner"];
export function keyList(at: Place, tenant: string) {
  const make = () => {
    const role = choice("role", Object.fromEntries(roles.map(name => [name, name])), "consumer"),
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
          ...flag("label", label.value),
          ...flag("expires", ends.value),
        ),
      order: async () => {
        made = await orderKey({
          action: "create",
          tenant,
          role: role.value as api.Role,
          label: label.value,
          expires_s: durationIn(ends, "Expires after"),
        });
      },
    }).then(done => done && made && reveal(made, "Save this key now. It will not be shown again."));
  };
  const rows = new Rows<api.Key>(
    <tbody />,
    k => k.id,
    k => {
      const cells = details.map(title => <td class="text" data-label={title} />),
        state = <td class="text" data-label="State" />;
      const change = (action: "disable" | "enable" | "delete", said: string) =>
        perform(async () => `${k.id} ${said}${late((await orderKey({ action, id: k.id })).missing)}`);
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
              order: () => orderKey({ action: "delete", id: k.id }).then(() => `Deleted ${k.id}`),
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
                {k.certificate === null && !k.issuer && (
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
          const label = now.issuer ? `${now.label} (${now.issuer}: ${now.claims?.join(" ")})` : now.label;
          const used = now.last_used ? when(now.last_used) : "no use recorded";
          [label || "–", now.role, now.queues.join(", ") || "all", used].forEach((text, i) => say(cells[i], text));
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
        <table class="records keys" aria-label="Keys">
          <thead>
            <tr>
              {["Key", ...details, "State"].map(title => (
                <th class="text" scope="col">
                  {title}
                </th>
              ))}
              <th />
            </tr>
          </thead>
          {rows.root}
        </table>
        {none}
      </div>,
    );
  at.keep(5, part, async () => {
    const keys = (await allKeys(tenant).catch(unlessMissing)) ?? [];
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
