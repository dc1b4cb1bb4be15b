// The commonest errors of the jobs that wait to be retried.
import { admin, ask, type Refusal } from "../ask";
import type { admin as api, native } from "../api";
import { h, say } from "../dom";
import { me } from "../me";
import { link, Part, type Place } from "../place";
import { Table } from "../table";
import { count, many, when } from "../text";

type Group = api.RetryErrors["groups"][0];
const groupsMax = 8;

export function errorText(group: Group): string {
  if (group.other_errors) return "(other errors)";
  if (group.error_pattern) return group.error_pattern;
  if (group.error) return group.error + (group.error_varies ? " (and similar)" : "");
  return me.bodies ? "(no error reported)" : "(not shown)";
}

export const groupLink = (account: string, queue: string, { error_group }: Group): string =>
  link(["queue", account, queue, "messages"], { error_group });

export function retryErrors(at: Place, account: string, queue: string) {
  const table = new Table<Group>(
    "Errors of jobs that wait to retry",
    [
      { name: "Error", text: true, part: 6, show: errorText, link: group => groupLink(account, queue, group) },
      { name: "Jobs", show: group => count(group.count) },
      { name: "Last", part: 1.4, show: group => when(group.last), wide: true },
    ],
    { key: group => group.error_group ?? "", whole: true },
    at.end,
  );
  const title = <h2 />;
  const root = (
    <div class="errors" hidden={true}>
      {[title, table.root]}
    </div>
  );
  // The node scans messages for this, so a queue without failures is scanned only once.
  let mayHaveFailures = true;
  at.keep(10, new Part(<i />), async () => {
    if (!mayHaveFailures && root.hidden) return;
    try {
      const { groups, waiting, complete, looked_at } = await ask<api.RetryErrors>(admin("errors", { account, queue }));
      say(title, `${many(waiting, "job")} waiting to retry${complete ? "" : `, of ${count(looked_at)} examined`}`);
      table.set(groups.slice(0, groupsMax));
      table.root.hidden = !groups.length;
      root.hidden = !groups.length && (complete || !mayHaveFailures);
    } catch (error) {
      say(title, `The errors of jobs could not be read. ${(error as Refusal).message}`);
      root.hidden = false;
      throw error;
    }
  });
  return { root, set: (stats: native.Stats) => (mayHaveFailures = stats.per_second.fail > 0) };
}
