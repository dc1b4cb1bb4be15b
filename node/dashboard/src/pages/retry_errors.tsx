// The commonest errors of the jobs that wait to be retried, and the reasons of those that were released.
import { admin, ask, type Refusal } from "../ask";
import type { admin as api, native } from "../api";
import { h, say } from "../dom";
import { me } from "../me";
import { link, Part, type Place } from "../place";
import { Table } from "../table";
import { count, many, when } from "../text";
import { kindsText } from "./kinds";

type Group = api.ErrorGroup;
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
  const tableOf = (label: string, cause: string, time: string): Table<Group> =>
    new Table<Group>(
      label,
      [
        { name: cause, text: true, part: 6, show: errorText, link: group => groupLink(account, queue, group) },
        { name: "Kinds", text: true, part: 3, show: group => kindsText(group.kinds), wide: true, optional: true },
        { name: "Jobs", show: group => count(group.count) },
        { name: time, part: 1.4, show: group => when(group.last), wide: true },
      ],
      { key: group => group.error_group ?? "", whole: true },
      at.end,
    );
  const table = tableOf("Errors of jobs that wait to retry", "Error", "Last"),
    releases = tableOf("Reasons of released jobs", "Released because", "Last sent");
  const title = <h2 />;
  const root = (
    <div class="errors" hidden={true}>
      {[title, table.root, releases.root]}
    </div>
  );
  // The node scans messages for this, so a queue without failures or delays is scanned only once.
  let mayHaveFailures = true,
    mayHaveReleases = false;
  at.keep(10, new Part(<i />), async () => {
    if (!mayHaveFailures && !mayHaveReleases && root.hidden) return;
    try {
      const view = await ask<api.RetryErrors>(admin("errors", { account, queue }));
      const { groups, released = [], waiting, complete, looked_at } = view;
      const subject = released.length && !waiting ? "Released jobs" : `${many(waiting, "job")} waiting to retry`;
      const cut = Math.max(groups.length, released.length) > groupsMax ? `; the ${groupsMax} commonest causes` : "";
      say(title, subject + (complete ? "" : `, of ${count(looked_at)} examined`) + cut);
      releases.set(released.slice(0, groupsMax));
      releases.root.hidden = !released.length;
      table.set(groups.slice(0, groupsMax));
      table.root.hidden = !groups.length;
      root.hidden = !groups.length && !released.length && (complete || !mayHaveFailures);
    } catch (error) {
      say(title, `The errors of jobs could not be read. ${(error as Refusal).message}`);
      root.hidden = false;
      throw error;
    }
  });
  const set = (stats: native.Stats): void => {
    mayHaveFailures = stats.per_second.fail > 0;
    mayHaveReleases = stats.delayed > 0 && stats.per_second.claim > 0;
  };
  return { root, set };
}
