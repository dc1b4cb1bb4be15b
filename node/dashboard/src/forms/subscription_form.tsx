// The form that creates a subscription and edits one.
import type { native } from "../api";
import { h } from "../dom";
import { choice, linesIn, pairsIn } from "../fields";
import { Control, controlGrid, controlGroup, type Schema } from "./controls";
import { checkReference } from "./references";

/** `filter` is the JSON text, in which a large number has all its digits. */
export type Subscription = Omit<native.Subscription, "filter"> & { filter: string | null };

type Scope = "url" | "queue" | "topic" | "all";
type Row = [name: keyof native.SubscriptionChange, scope: Scope, title: string, schema?: Partial<Schema>];
const count = { "x-burrow-unit": "count" },
  limit = { ...count, "x-burrow-zero": "no limit" },
  seconds = { "x-burrow-unit": "seconds" };
const commonRows: Row[] = [
  ["url", "url", "URL"],
  ["queue", "queue", "Queue in this account"],
  ["dead_letter", "url", "Dead-letter queue", { description: "By default, the source's name with -dead." }],
  ["headers", "url", "Headers", { type: "object", description: "One NAME: VALUE per line." }],
  ["filter", "topic", "Filter policy", { type: "object", description: 'Optional, such as {"colour": ["red"]}.' }],
  ["filter_scope", "topic", "The filter reads", { enum: ["attributes", "body"], default: "attributes" }],
];
const deliveryRows: Row[] = [
  ["max_attempts", "url", "Attempts per message", count],
  ["timeout", "url", "Request timeout", seconds],
  ["concurrency", "url", "Requests in flight", count],
  ["rate", "all", "Rate limit", limit],
  ["rate_period", "all", "Rate period", seconds],
  ["max_backlog", "all", "Backlog limit", limit],
  ["send_attributes", "url", "Send attributes as headers", { type: "boolean" }],
  ["copy_arrivals", "all", "Also copy dead letters, redriven messages and copies", { type: "boolean" }],
];

function flagsOf({ name, text, input }: Control): string[] {
  const flag = name === "timeout" ? "request-timeout" : name.replace("_", "-");
  if (input.type === "checkbox") return [`--${input.checked ? "" : "no-"}${flag}`];
  if (name === "headers") return text.trim() ? linesIn(input).flatMap(line => ["--header", line]) : ["--header="];
  return text.trim() ? [`--${flag}`, text.trim()] : [`--${flag}=`];
}

export class SubscriptionForm {
  readonly root: HTMLElement;
  private kind = choice("kind", { url: "A URL (webhook)", queue: "Another queue" }, this.stored?.queue ? "queue" : "");
  private scopes = new Map<Control, Scope>();

  constructor(
    private account: string,
    private isTopic: boolean,
    private stored?: Subscription,
  ) {
    const [common, delivery] = [commonRows, deliveryRows].map(rows => rows.map(row => this.addControl(row)));
    this.root = (
      <div>
        {!stored && <label>Deliver to{this.kind}</label>}
        {controlGrid(common)}
        {controlGroup("Delivery", delivery, false)}
      </div>
    );
    this.kind.addEventListener("input", () => this.showApplicable());
    this.showApplicable();
  }

  /** Only the edited fields, so that masked credentials and headers that cannot be decrypted are kept. */
  patch(): native.SubscriptionChange {
    const target = [...this.scopes.keys()].find(control => control.name === this.kind.value)!;
    if (!target.value()) throw target.refusal("Enter where the messages should go.");
    const valueOf = (control: Control): unknown =>
      control.name === "headers" ? Object.fromEntries(pairsIn(control.input, control.title, ":")) : control.value();
    return Object.fromEntries(this.changes().map(control => [control.name, valueOf(control)]));
  }

  words(): string[] {
    return this.changes().flatMap(flagsOf);
  }

  private changes(): Control[] {
    return [...this.scopes.keys()].filter(control => control.isChanged && !control.root.hidden);
  }

  private addControl([name, scope, title, schema]: Row): Control {
    const control = new Control(name, { ...schema, "x-burrow-title": title });
    this.scopes.set(control, scope);
    if (name === "queue") checkReference(control.input, "target", this.account);
    if (name === "dead_letter") checkReference(control.input, "dead_letter", this.account);
    if (this.stored) {
      const headers = Object.entries(this.stored.headers).map(header => header.join(": "));
      const { queue_arn, dead_letter_arn } = this.stored;
      const written: Record<string, unknown> = {
        headers: headers.join("\n"),
        queue: queue_arn,
        dead_letter: dead_letter_arn,
      };
      control.load(written[name] ?? this.stored[name as keyof Subscription]);
    }
    return control;
  }

  private showApplicable(): void {
    const applicable = ["all", this.kind.value, this.isTopic && "topic"];
    for (const [control, scope] of this.scopes) control.root.hidden = !applicable.includes(scope);
  }
}
