// The form for a queue's settings, generated from the node's table of them. It creates queues and edits them.
import type { native } from "../api";
import { ask } from "../ask";
import { h } from "../dom";
import { pairsIn } from "../fields";
import { Control, controlGroup, type Schema } from "./controls";

type Setting = Schema & { "x-burrow-group": string; properties?: Record<string, Schema> };
type Fields = Record<string, unknown>;
/** SQS keeps this attribute in a label, or in a property if the queue has too many labels. */
const visibilityLabel = "sqs.VisibilityTimeout",
  visibilityDefault = 30;
const visibilitySetting: Setting = {
  "x-burrow-title": "Visibility timeout",
  "x-burrow-group": "Workers",
  "x-burrow-unit": "seconds",
  description: "How long an SQS client holds a message that it has received.",
  maximum: 43_200,
};
const maxClaimsDefault = 5; // as for `queue create --dead-letter`
const omitted = { value: null, from: "shipped" }; // the node omits newer settings while they are unset

export type SettingsTable = typeof import("../queue_settings.json");
/** It is not bundled, because most visits open no form. */
export const settingsTable = (): Promise<SettingsTable> => ask("ui/queue_settings.json");

/** The fields of a setting that is an object. */
function partsOf(name: string, setting: Setting): Record<string, Schema> | undefined {
  if (name !== "dead_letter") return setting.properties;
  return {
    queue: setting,
    max_claims: {
      "x-burrow-title": "Attempts per message",
      "x-burrow-unit": "count",
      description: "Without a rule, attempts are not limited, and rejected jobs go to NAME-dead.",
    },
    expired: { "x-burrow-title": "Also move expired messages", type: "boolean" },
  };
}

function controlsOf(name: string, setting: Setting): Control[] {
  const parts = partsOf(name, setting);
  if (!parts) return [new Control(name, setting)];
  return Object.entries(parts).map(([part, schema]) => new Control(`${name}.${part}`, schema));
}

const labelLine = (label: [string, unknown]): string => label.join("=").replace(/[\r\n]/g, " ");

/** As the CLI takes a change: `max_messages=5000`, `paused.take=true`. */
const wordsOf = (fields: Fields, prefix = ""): string[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    value && typeof value === "object" ? wordsOf(value as Fields, `${name}.`) : `${prefix}${name}=${value ?? ""}`,
  );

export class SettingsForm {
  readonly root = (<div />);
  private controls: Control[] = [];
  private labels: Fields = {};

  /** For a new queue, only the common settings are unfolded. Topics have a dialog of their own. */
  constructor({ groups: groupTitles, properties }: SettingsTable, isNew: boolean) {
    const settings: Record<string, Setting> = { ...properties, VisibilityTimeout: visibilitySetting };
    for (const title of groupTitles) {
      const members = Object.entries(settings)
        .filter(([name, setting]) => setting["x-burrow-group"] === title && !(isNew && name === "topic"))
        .flatMap(([name, setting]) => controlsOf(name, setting));
      this.root.append(controlGroup(title, members, !isNew || title === groupTitles[0]));
      this.controls.push(...members);
    }
    this.control("labels").input.placeholder = "one NAME=VALUE per line";
    this.control("dead_letter.queue").input.placeholder = "none";
    this.control("dead_letter.max_claims").load(maxClaimsDefault, true);
  }

  control(name: string): Control {
    return this.controls.find(control => control.name === name)!;
  }

  changes(): Control[] {
    return this.controls.filter(control => control.isChanged);
  }

  /** Leaves the edited controls as they are. */
  load(sources: native.SettingsSources): void {
    const { [visibilityLabel]: label, ...labels } = sources.labels.value as Fields;
    const stored = sources.dialect_data?.value as { properties?: Fields } | undefined;
    const timeout = stored?.properties?.[visibilityLabel] ?? label;
    const visibility = { value: Number(timeout ?? visibilityDefault), from: timeout ? "queue" : "shipped" };
    if (!this.control("labels").isChanged) this.labels = labels;
    for (const control of this.controls.filter(one => !one.isChanged)) {
      const [name, part] = control.name.split(".");
      const { value, from } = name === "VisibilityTimeout" ? visibility : (sources[name] ?? omitted);
      if (name === "labels") control.load(Object.entries(this.labels).map(labelLine).join("\n"));
      else if (part) control.load(((value ?? { max_claims: maxClaimsDefault }) as Fields)[part], from !== "queue");
      else control.load(value, from !== "queue");
    }
  }

  /** The edits as a merge patch. Throws a Refusal that names a field. */
  patch(): native.SettingsChange {
    const patch: Fields = {};
    const addLabels = (labels: Fields): Fields => (patch.labels = { ...(patch.labels as Fields), ...labels });
    for (const control of this.changes()) {
      const [name, part] = control.name.split(".");
      if (name === "labels") addLabels(this.labelChanges(control));
      else if (name === "VisibilityTimeout") addLabels({ [visibilityLabel]: control.value()?.toString() ?? null });
      else if (name === "dead_letter") patch.dead_letter = this.deadLetterRule();
      else patch[name] = part ? { ...(patch[name] as Fields), [part]: control.value() } : control.value();
    }
    return patch;
  }

  /** The edits as arguments of the CLI. While one is unreadable, they are given as typed. */
  words(): string[] {
    try {
      return wordsOf(this.patch());
    } catch {
      return this.changes().map(control => `${control.name}=${control.text}`);
    }
  }

  private deadLetterRule(): Fields | null {
    const [queue, claims, expired] = this.controls.filter(control => control.name.startsWith("dead_letter."));
    if (queue.value())
      return { queue: queue.value(), max_claims: claims.value() ?? maxClaimsDefault, expired: expired.value() };
    if (!queue.loaded) throw queue.refusal("Name the queue that receives the dead letters.");
    return null;
  }

  /** A line that was not touched is not sent, so its label keeps its exact value. */
  private labelChanges(control: Control): Fields {
    const lines = new Set(control.text.split("\n").filter(line => line.trim()));
    const changes = new Map<string, string | null>();
    for (const label of Object.entries(this.labels)) if (!lines.delete(labelLine(label))) changes.set(label[0], null);
    for (const [name, value] of pairsIn(control.input, control.title, "=", [...lines])) changes.set(name, value);
    return Object.fromEntries(changes);
  }
}
