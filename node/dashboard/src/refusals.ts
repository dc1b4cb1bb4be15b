// The requests of an account that were rejected in the last hour.
import type { admin as api } from "./api";

type Account = api.Accounts["accounts"][0];
export const reasons: [keyof Account["refused"], string][] = [
  ["rate", "over a rate limit"],
  ["limit", "over another limit"],
  ["rights", "denied access"],
];
export const refusals = (a: Account): number => reasons.reduce((n, [why]) => n + a.refused[why], 0);
