// Figures, ages and times as people read them. What is not known is a dash, never a nought.
const whole = new Intl.NumberFormat("en");
const none = "–";
type Maybe = number | null | undefined;

export const count = (n: Maybe) => (n == null ? none : whole.format(n));
/** 1.24 M, where the last digits would only flicker. */
export const short = (n: Maybe) =>
  n == null
    ? none
    : n < 1e6
      ? whole.format(n)
      : n < 1e9
        ? `${(n / 1e6).toPrecision(3)} M`
        : `${(n / 1e9).toPrecision(3)} G`;
export const rate = (n: Maybe) =>
  n == null ? none : `${Math.abs(n) >= 100 ? whole.format(Math.round(n)) : n === 0 ? "0" : n.toFixed(1)}/s`;
export const growth = (n: Maybe) => (n != null && n > 0 ? `+${rate(n)}` : rate(n).replace("-", "−"));
export const many = (n: number, what: string) => `${count(n)} ${n === 1 ? what : `${what.replace(/y$/, "ie")}s`}`;
export const share = (part: number, all: number) =>
  !all ? none : part && part < all / 100 ? "< 1 %" : `${Math.round((100 * part) / all)} %`;

interface Disk {
  disk_free: number;
  disk_used: number;
}
/** The column Use% of df, which leaves out reserved blocks. */
export function diskPerCent({ disk_free, disk_used }: Disk) {
  return disk_used && Math.ceil((100 * disk_used) / (disk_used + disk_free));
}

export function size(bytes: Maybe): string {
  if (bytes == null) return none;
  const units = ["B", "KiB", "MiB", "GiB", "TiB"],
    at = bytes < 1024 ? 0 : Math.min(4, Math.floor(Math.log2(bytes) / 10)),
    n = bytes / 1024 ** at;
  return `${at && n < 100 ? n.toFixed(1) : Math.round(n)} ${units[at]}`;
}

const units: [number, string][] = [
  [86400, "d"],
  [3600, "h"],
  [60, "m"],
  [1, "s"],
];
/** In one unit, or with `fine` in the two largest: 12 m, 4 m 12 s. */
export function age(seconds: Maybe, fine = false): string {
  if (seconds == null) return none;
  const left = Math.max(0, Math.round(seconds)),
    at = Math.max(
      0,
      units.findIndex(([n]) => left >= n),
    ),
    [n, unit] = left ? units[at] : units[3];
  const rest = Math.floor((left % n) / (units[at + 1]?.[0] ?? 1));
  return `${Math.floor(left / n)} ${unit}${fine && left >= 60 && rest ? ` ${rest} ${units[at + 1][1]}` : ""}`;
}

/** A running time: 12 ms, 1.5 s, 4 m 12 s. */
export const duration = (ms: Maybe): string =>
  ms == null ? none : ms < 1000 ? `${ms} ms` : ms < 59_950 ? `${(ms / 1000).toFixed(1)} s` : age(ms / 1000, true);

// ---- times: UTC, or as this machine has them; one switch for all of them
export const zone = { local: localStorage.getItem("zone") === "local" };
const format = (how: Intl.DateTimeFormatOptions) => (at: number | string) =>
  new Intl.DateTimeFormat("en-GB", { ...how, timeZone: zone.local ? undefined : "UTC" }).format(new Date(at));
const hour = format({ hour: "2-digit", minute: "2-digit" });
const second = format({ hour: "2-digit", minute: "2-digit", second: "2-digit" });
const day = format({ day: "numeric", month: "short" });
export const clock = (at: number) => hour(at);
/** Of today the time alone. */
export const when = (at: string | number | null) =>
  at == null ? none : day(at) === day(Date.now()) ? second(at) : `${day(at)}, ${hour(at)}`;
export const full = (at: string | null) =>
  at == null ? none : `${day(at)}, ${second(at)} ${zone.local ? "local time" : "UTC"}`;
/** A text of the node, with its times in the format and zone of the page. */
export const withPageTimes = (text: string): string => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, full);

/** A word of a shell's line. */
export const word = (text: string) => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replace(/'/g, "'\\''")}'`);
