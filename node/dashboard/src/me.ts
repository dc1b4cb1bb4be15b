// Who looks, and at which node: filled before the first page is made. And what the service is called here.
import type { admin as api } from "./api";

export const me = { auth: "none", name: "", role: "", roles: [] as string[], node: "", account: "", bodies: true };

/** What the node's settings say. `accounts`: this is the dashboard of an account's own people, who see that account
 *  alone. */
export const brand: Partial<api.Brand> = JSON.parse(
  document.querySelector<HTMLMetaElement>("meta[name=burrow]")?.content ?? "{}",
);

const rights: Record<string, string> = {
  reader: "read",
  producer: "insert",
  consumer: "read take",
  worker: "read insert take",
  owner: "read insert take manage",
};
/** The server decides; what is refused anyway is not offered. */
export const may = (what: "read" | "insert" | "take" | "manage") =>
  !brand.accounts || [me.role, ...me.roles].some(role => rights[role]?.includes(what));
