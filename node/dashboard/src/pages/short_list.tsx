// The short table of queues on the overview and on the page of an account.
import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { h, Rows, say } from "../dom";
import { fullName } from "../names";
import { link } from "../place";
import { age, count, growth } from "../text";

export const largestQueues = (account = ""): Promise<api.Queues> =>
  ask(admin("queues", { account, sort: "visible", deliveries: "nested", unattended: "folded", limit: 8 }));

export function shortList() {
  const rows = new Rows<api.Queue>(
    <tbody />,
    q => `${q.account}/${q.queue}`,
    q => {
      const cells = [<td />, <td />, <td />];
      return {
        element: (
          <tr>
            <td class="text">
              <a href={link(["queue", q.account, q.queue])}>{fullName(q)}</a>
            </td>
            {cells}
          </tr>
        ),
        fill: now =>
          [count(now.visible), growth(now.growth), age(now.oldest_visible_age)].forEach((text, i) =>
            say(cells[i], text),
          ),
      };
    },
  );
  const title = <h2 />,
    none = <p class="soft">No queues.</p>,
    table = (
      <table aria-label="Queues">
        <thead>
          <tr>
            <th class="text" scope="col">
              Queue
            </th>
            <th scope="col">Visible</th>
            <th scope="col">Growth</th>
            <th scope="col">Oldest</th>
          </tr>
        </thead>
        {rows.root}
      </table>
    );
  return {
    root: (
      <section>
        {title}
        {table}
        {none}
      </section>
    ),
    set(name: string, queues: api.Queue[]) {
      say(title, name);
      rows.set(queues);
      none.hidden = queues.length > 0;
      table.hidden = !queues.length;
    },
  };
}
