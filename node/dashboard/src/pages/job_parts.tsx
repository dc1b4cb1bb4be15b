// The failed and the live parts of a job, in its panel.
import { admin, ask, type Refusal } from "../ask";
import type { admin as api } from "../api";
import { h, type Child } from "../dom";
import { burrow, command } from "../place";
import { many } from "../text";
import { omissionText } from "./job_ending";
import { messageLink } from "./message_detail";

/** Shows the first few of each, and the command that lists all. */
export async function jobParts(account: string, { queue, id }: api.Why): Promise<Child[]> {
  const lists: Child[] = [];
  try {
    for (const state of ["failed", "live"] as const) {
      const page = await ask<api.Parts>(admin("parts", { account, queue, id, state, limit: 5 }));
      const row = (job: api.ListedPart): Child => (
        <p>
          <a href={messageLink(account, { queue: page.queue, id: job.id })}>Part {job.part}</a>: {job.state}
          {job.dead_letter && `, sent to ${job.dead_letter.queue}`}.{" "}
          {job.result_omitted
            ? `Its result was not stored: ${omissionText(job.result_omitted)}.`
            : job.last_error?.text}
        </p>
      );
      if (page[state])
        lists.push(
          <div class="why" data-state={state}>
            <b>
              {many(page[state], `${state} part`)} in {page.queue}
              {page.parts.length < page[state] && ", beginning with"}
            </b>
            {page.parts.map(row)}
            {command(burrow("queue", "parts", `${account}/${queue}`, id, "--state", state))}
          </div>,
        );
    }
  } catch (error) {
    lists.push(<p>{(error as Refusal).text}</p>);
  }
  return lists;
}
