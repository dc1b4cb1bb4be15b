// The backup panel of the cluster page: the running job, the last success and the schedule.
import { admin, ask } from "../ask";
import type { admin as api } from "../api";
import { confirm } from "../dialog";
import { h, say, tone } from "../dom";
import { burrow, Part, type Place } from "../place";
import { age, size, when } from "../text";

const example = "/var/backups/burrow/monday";

function jobText(b: api.Backup): string {
  const job = b.kind === "restore" ? `restore into account ${b.as}` : "backup";
  if (b.state === "running") return `The ${job} is in progress: ${size(b.bytes_done)} of ${size(b.bytes)}`;
  return b.state === "failed" ? `The latest ${job} failed: ${b.why}` : (b.problem ?? "");
}

function scheduleText({ schedule }: api.Backup): string {
  if (!schedule?.every_s) return "No backups are scheduled. Set backup.to and backup.every to schedule them.";
  const kept = schedule.keep ? `the last ${schedule.keep}` : "all";
  const limit = schedule.max_age_s ? ` for at most ${age(schedule.max_age_s)}` : "";
  return `Scheduled every ${age(schedule.every_s)} to ${schedule.to}, keeping ${kept}${limit}.`;
}

function startBackup(configured: string) {
  const where = (<input type="text" placeholder={example} aria-label="Target" />) as HTMLInputElement;
  where.value = configured;
  return confirm({
    title: "Back up",
    button: "Start backup",
    text:
      "The backup is a point-in-time copy, and clients are served meanwhile. " +
      "The target is a directory on this node's host, or s3://BUCKET/PREFIX.",
    form: <label>Target{where}</label>,
    line: () => burrow("backup", "create", where.value || example),
    order: async () => {
      await ask(admin("backup"), { method: "POST", body: { directory: where.value }, retry: "never" });
      return "Backup started";
    },
  });
}

function cancelJob() {
  return confirm({
    title: "Cancel the running job",
    button: "Cancel job",
    text: "A backup deletes its partial files. A restore keeps what it has restored, and can be continued.",
    line: () => burrow("backup", "cancel"),
    order: async () => {
      await ask(admin("backup"), { method: "DELETE" });
      return "Cancellation requested";
    },
  });
}

export function backups(at: Place) {
  let configured = "";
  const last = <p />,
    job = <p hidden={true} />,
    schedule = <p class="soft" />,
    start = (
      <button type="button" onClick={() => startBackup(configured)}>
        Back up…
      </button>
    ),
    cancel = (
      <button type="button" hidden={true} onClick={() => cancelJob()}>
        Cancel job…
      </button>
    );
  const part = new Part(
    <section>
      <h2>Backup</h2>
      {last}
      {job}
      {schedule}
      {start}
      {cancel}
    </section>,
  );
  at.keep(5, part, async () => {
    const b = await ask<api.Backup>(admin("backup"));
    configured = b.schedule?.to ?? "";
    say(
      last,
      b.last ? `Last backup: ${when(b.last.created)}, ${size(b.last.bytes)} in ${b.last.directory}` : "No backups yet.",
    );
    say(job, jobText(b));
    tone(job, b.state === "failed" || b.problem ? "bad" : "");
    job.hidden = !jobText(b);
    say(schedule, scheduleText(b));
    start.hidden = b.state === "running";
    cancel.hidden = !start.hidden;
  });
  return part.root;
}
