import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { h, say } from "../dom";
import { burrow, command, Part, type Place } from "../place";
import { Table } from "../table";

type Row = api.Settings[0];

export function nodeSettings(at: Place) {
  const about = <p class="soft" />;
  const table = new Table<Row>(
    "Settings",
    [
      { name: "Setting", text: true, part: 2, show: r => r.key },
      { name: "Value", text: true, part: 3, show: r => r.value || "–" },
      {
        name: "Source",
        text: true,
        part: 3,
        show: r => r.source,
        tone: r => (r.source === "default" ? "soft" : ""),
        wide: true,
      },
    ],
    { key: r => r.key, whole: true },
    at.end,
  );
  let all: Row[] = [];
  const show = () =>
    table.set(
      all.filter(r => (r.key + r.value).includes(at.get("text")) && (!at.get("set") || r.source !== "default")),
    );
  const field = (
    <input
      type="search"
      placeholder="limits"
      aria-label="Filter settings"
      value={at.get("text")}
      onInput={() => {
        at.set("text", field.value);
        show();
      }}
    />
  ) as HTMLInputElement;
  const changed = (
    <input
      type="checkbox"
      checked={!!at.get("set")}
      onChange={() => {
        at.set("set", changed.checked ? "1" : "");
        show();
      }}
    />
  ) as HTMLInputElement;
  const part = new Part(<div class="log">{table.root}</div>);
  at.keep(30, part, async () => {
    all = await ask<api.Settings>(admin("config"));
    const s = await ask<api.Status>(admin("status"));
    say(
      about,
      `Node ${s.node}, version ${s.version}, commit ${s.commit.slice(0, 12)}. ` +
        "To change a setting, edit the node's configuration file and restart the node.",
    );
    show();
  });
  return (
    <div>
      <div class="title">
        <h1>Settings</h1>
      </div>
      {about}
      <div class="filters">
        {field}
        <label>{changed} Hide defaults</label>
      </div>
      {part.root}
      <p class="as soft">CLI equivalent: {command(burrow("config", "show"))}</p>
    </div>
  );
}
