// What an action does to the endings that a queue keeps, for the dialog that confirms it.
import type { native } from "./api";
import { age, many, size } from "./text";

const limitNames = ["keep_finished", "keep_finished_bytes", "partitions"] as const;
type Limits = Pick<native.SettingsChange, (typeof limitNames)[number]>;

export const endingsText = (count: number): string => `the state and result of ${many(count, "finished job")}`;

export function purgeNote(queues: native.Stats[]): string {
  const kept = queues.reduce((sum, stats) => sum + (stats.finished?.count ?? 0), 0);
  return kept ? ` A purge keeps ${endingsText(kept)}.` : "";
}

export const changesEndingLimit = (patch: Limits): boolean => limitNames.some(name => name in patch);

const bytesPerPartition = (limits: Limits, bytesDefault: number): number =>
  Math.ceil((limits.keep_finished_bytes ?? bytesDefault) / (limits.partitions ?? 1)) || Infinity;

/** Empty if the patch erases nothing. */
export function erasureWarning(
  before: Limits,
  patch: Limits,
  kept: native.Stats["finished"],
  bytesDefault: number,
): string {
  if (!before.keep_finished || !kept?.count) return "";
  const after = { ...before, ...patch };
  if (!after.keep_finished) return `This erases ${endingsText(kept.count)}.`;

  const erased: string[] = [];
  if (after.keep_finished < before.keep_finished) erased.push(`any older than ${age(after.keep_finished, true)}`);
  const bytesMax = bytesPerPartition(after, bytesDefault);
  if (bytesMax < Math.min(bytesPerPartition(before, bytesDefault), kept.bytes))
    erased.push(`the oldest beyond ${size(bytesMax)}${(after.partitions ?? 1) > 1 ? " in each partition" : ""}`);
  if (!erased.length) return "";
  return `The queue keeps ${endingsText(kept.count)} (${size(kept.bytes)}). This erases ${erased.join(", and ")}.`;
}
