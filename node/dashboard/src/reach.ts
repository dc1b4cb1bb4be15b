// Where the dashboard of another node is, for this browser. Admin listeners are on loopback as shipped, and a link
// there would lead to the reader's own machine: then there is none.
import type { admin as api } from "./api";

const isNear = (host: string) => /^(localhost|127\.[\d.]+|\[::1\])$/.test(host);
const hostOf = (address: string) => address.replace(/:\d+$/, "");

export function dashboardOf(m: api.Members["members"][0]): string | null {
  const node = hostOf(m.cluster);
  for (const one of m.admin.split(",")) {
    const [, scheme = "http://", given, port] = /^\s*(https?:\/\/)?(.*):(\d+)\s*$/.exec(one) ?? [];
    if (!port) continue;
    const host = /^(0\.0\.0\.0|\[::\])?$/.test(given) ? node : given; // it listens on all of its addresses
    // Nodes that reach each other by loopback are on one machine, and this browser is there, too.
    if (!isNear(host) || (isNear(node) && isNear(location.hostname))) return `${scheme}${host}:${port}/ui/`;
  }
  return null;
}
