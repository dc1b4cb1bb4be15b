// Requests, what comes of them, and the rhythm in which a page asks again. Addresses are relative to the page, so that
// it works behind any prefix.
import type { native } from "./api";
import { me } from "./me";

export class Refusal extends Error {
  /** The request was a change, and may have been carried out nevertheless. */
  isUnsure = false;
  /** Sending it again could have a second effect. */
  isFinal = false;

  constructor(
    readonly status: number,
    readonly title: string,
    readonly detail: string,
    readonly id = "",
    readonly type = "",
    readonly fields: [name: string, text: string][] = [],
    readonly problem: Record<string, unknown> = {},
  ) {
    super(detail || title);
  }

  get text(): string {
    const text = this.message === this.title ? this.title : `${this.title}. ${this.detail}`;
    if (!this.isUnsure) return text;
    const advice = this.isFinal ? "Check that first." : "A retry is safe.";
    return `${text.replace(/[. ]*$/, ".")} The action may have been carried out. ${advice}`;
  }
}

/** A problem names its fields in `errors`, as JSON pointers, or in `parameter`. */
async function refusalOf(response: Response): Promise<Refusal> {
  const problem: Partial<native.Problem> = await response.json().catch(() => ({}));
  const fields: Refusal["fields"] = (problem.errors ?? []).map(error => [
    error.pointer.slice(1).replaceAll("/", "."),
    error.detail,
  ]);
  const detail = fields.map(field => field.join(": ")).join(" ") || (problem.detail ?? "");
  if (problem.parameter) fields.push([problem.parameter, detail]);
  const title = problem.title ?? (response.statusText || `HTTP ${response.status}`);
  return new Refusal(response.status, title, detail, problem.request_id, problem.type, fields, problem);
}

export interface Order {
  method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  body?: unknown;
  raw?: string;
  match?: string;
  fields?: Record<string, string>;
  /** For a change that must not be carried out twice. If it takes no Idempotency-Key, it is never retried. */
  retry?: "with key" | "never";
}
const esc = encodeURIComponent;
export const queuePath = (account: string, queue: string) => `v1.0/${esc(account)}/${esc(queue)}`;
export const admin = (what: string, query: Record<string, string | string[] | number | undefined> = {}) => {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  const search = given.flatMap(([name, values]) => [values].flat().map(value => `${name}=${esc(value!)}`)).join("&");
  return `admin/v1/${what}${given.length ? "?" : ""}${search}`;
};

/** Opens the sign-in over the page; done when somebody is signed in. main.tsx sets it. */
export const identity = { signIn: (): Promise<void> => Promise.reject(new Refusal(401, "Not signed in", "")) };

const patienceMs = 15_000,
  overdueMs = 3000;
/** When each open request was sent. */
const openRequests = new Map<AbortController, number>();

async function send(path: string, { method = "GET", body, raw, match, fields }: Order): Promise<Response> {
  const headers: Record<string, string> = { Accept: "application/json", ...fields };
  if (body !== undefined)
    headers["Content-Type"] = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  if (match) headers["If-Match"] = match.replace(/^W\//, ""); // a proxy that compresses makes an ETag weak
  const over = new AbortController(),
    timer = setTimeout(() => over.abort(), patienceMs);
  openRequests.set(over, Date.now());
  try {
    const response = await fetch(`../${path}`, {
      method,
      headers,
      body: raw ?? (body === undefined ? undefined : JSON.stringify(body)),
      signal: over.signal,
      cache: "no-store",
    });
    await response.clone().blob(); // the body can stall or break off, too
    return response;
  } catch {
    throw new Refusal(0, "No response", "The node is not responding.");
  } finally {
    clearTimeout(timer);
    openRequests.delete(over);
  }
}

let turn: Promise<unknown> = Promise.resolve();
/** One request at a time goes to /admin/v1: one thread of the node answers them all, and a browser has few
 *  connections. */
function inTurn<T>(what: () => Promise<T>): Promise<T> {
  const mine = turn.then(what, what);
  turn = mine.catch(() => {});
  return mine;
}

/** Shows which parts of a request had no effect. The browser joins several warnings with commas. */
function showWarnings(response: Response): void {
  const warnings = response.headers.get("Burrow-Warning");
  if (!warnings) return;
  const text = `Warning: ${warnings.replace(/^\S+ /, "").replace(/\., \S+/g, ".")}`;
  const notice = document.getElementById("warned")!;
  notice.textContent = text;
  notice.classList.add("shown");
  setTimeout(() => notice.textContent === text && notice.classList.remove("shown"), 15000);
}

async function exchange(path: string, order: Order): Promise<Response> {
  for (;;) {
    const got = await (path.startsWith("admin/") ? inTurn(() => send(path, order)) : send(path, order));
    showWarnings(got);
    if (got.ok || got.status === 304) return got;
    if (got.status === 401 && !order.fields?.Authorization) {
      await identity.signIn();
      continue; // what was asked or ordered is sent again
    }
    throw await refusalOf(got);
  }
}

export const randomText = (bytes: number): string =>
  btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(bytes))));

interface Attempt {
  request: string;
  key: string;
  keptUntil: number; // the node may forget the key after this time
}
/** Requests whose outcome is unknown. Sending one again reuses its key, until a change without a key comes between. */
const unsureAttempts = new Map<string, Attempt>();
export const endRetry = (): void => unsureAttempts.clear();

/** If the user may not read the queue's dedupe_window, no retry counts as safe. */
async function attemptOf(path: string, body: unknown): Promise<Attempt> {
  const request = path + JSON.stringify(body),
    earlier = unsureAttempts.get(request);
  if (earlier) {
    if (Date.now() < earlier.keptUntil) return earlier;
    unsureAttempts.delete(request);
    const refusal = new Refusal(0, "It is too late for a safe retry.", "");
    throw Object.assign(refusal, { isUnsure: true, isFinal: true });
  }
  const settings = await ask<native.SettingsValues>(`${path.split("/", 3).join("/")}/~settings`).catch(error => {
    if (!isDenial(error)) throw error;
  });
  return { request, key: randomText(18), keptUntil: Date.now() + (settings?.dedupe_window ?? 0) * 1000 };
}

export async function answer(path: string, order: Order = {}): Promise<Response> {
  if (!order.method) return exchange(path, order);
  const attempt = order.retry === "with key" ? await attemptOf(path, order.body) : undefined;
  if (!attempt && !order.fields?.Authorization) endRetry();
  try {
    const fields = { ...order.fields, ...(attempt && { "Idempotency-Key": attempt.key }) },
      response = await exchange(path, { ...order, fields });
    if (attempt) unsureAttempts.delete(attempt.request);
    return response;
  } catch (error) {
    // Only the node's own problems, other than a timeout, say that nothing was done.
    if (error instanceof Refusal && (!error.status || error.status === 504 || (error.status >= 500 && !error.type))) {
      const isKept = !!attempt && Date.now() < attempt.keptUntil;
      if (isKept) unsureAttempts.set(attempt.request, attempt);
      error.isUnsure = true;
      error.isFinal = !!order.retry && !isKept;
    }
    throw error;
  }
}

/** What to tell about a message that was sent with a key. */
export const sentText = (response: Response, text: string): string =>
  response.headers.has("Idempotency-Replayed") ? "The message was sent earlier. Nothing new was sent." : text;

export async function ask<T>(path: string, order?: Order): Promise<T> {
  const got = await answer(path, order),
    text = await got.text();
  return (text ? JSON.parse(text) : undefined) as T;
}

/** Follows `next` to the end of a list of the admin API. */
export async function allPages<T extends { next?: string | null }>(what: string, query = {}): Promise<T[]> {
  const pages: T[] = [];
  do pages.push(await ask<T>(admin(what, { ...query, after: pages.at(-1)?.next ?? "" })));
  while (pages.at(-1)!.next);
  return pages;
}

/** For `catch`: a 404 becomes undefined. */
export function unlessMissing(error: Refusal): undefined {
  if (error.status !== 404) throw error;
  return undefined;
}

export const sleep = (ms: number): Promise<void> => new Promise(done => setTimeout(done, ms));

/** For the steps of a long job, which can use up the account's rate. Waits up to a minute for it. */
export async function askWithinRate<T>(path: string, order?: Order): Promise<T> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await ask<T>(path, order);
    } catch (error) {
      if ((error as Refusal).status !== 429 || attempt === 60) throw error;
      await sleep(1000);
    }
  }
}

// ---- the rhythm -------------------------------------------------------------------------------------------------

/** One request, or a few, that a page repeats. */
interface Loop {
  at: number; // when its data was loaded
  isLoading: boolean;
  trouble: string;
}
const loops = new Set<Loop>();
export const pulse = { paused: false };

/** The oldest data that could not be updated: its age in seconds, and the reason. */
export function staleness(): [number, string] | undefined {
  const now = Date.now(),
    isOverdue = now - Math.min(...openRequests.values()) > overdueMs;
  const [oldest] = [...loops]
    .filter(loop => loop.trouble || (loop.isLoading && isOverdue))
    .sort((a, b) => a.at - b.at);
  return oldest && [(now - oldest.at) / 1000, oldest.trouble || "no response"];
}

const bell = new EventTarget();
const ring = (name: string): void => void bell.dispatchEvent(new Event(name));
let reloads = 0,
  actedAt = 0;
/** The lists of queues come from a survey, which shows a change only after some seconds. */
const surveyLagMs = 12_000;

/** Reloads the page's data, also while updates are paused. */
export function again(): void {
  reloads++;
  ring("now");
}
/** Follows every action of the user, even one that has failed. */
export function acted(): void {
  actedAt = Date.now();
  again();
  ring("acted");
}
/** For data that is too expensive to load regularly. */
export const afterActions = (end: AbortSignal, reload: () => void): void =>
  bell.addEventListener("acted", reload, { signal: end });
document.addEventListener("visibilitychange", () => document.hidden || ring("now"));

const rest = (seconds: number, end: AbortSignal) =>
  new Promise<void>(done => {
    const stop = () => {
      clearTimeout(timer);
      bell.removeEventListener("now", stop);
      end.removeEventListener("abort", stop);
      done();
    };
    const timer = setTimeout(stop, seconds * 1000);
    bell.addEventListener("now", stop);
    end.addEventListener("abort", stop);
  });

/** The node has decided, so the data is not merely late. */
export const isDenial = ({ status }: Refusal): boolean => status >= 400 && status < 500 && status !== 429;

/** Does it now and every so many seconds until `end`; seldom after failures, and not while nobody sees the page. */
export async function every(
  seconds: number,
  end: AbortSignal,
  what: () => Promise<void>,
  failed: (why: Refusal) => void,
) {
  const loop: Loop = { at: Date.now(), isLoading: false, trouble: "" };
  if (!end.aborted) loops.add(loop);
  end.addEventListener("abort", () => loops.delete(loop));
  for (let failures = 0, reloaded = -1; !end.aborted;) {
    if (!document.hidden && (!pulse.paused || reloaded !== reloads || Date.now() < actedAt + surveyLagMs)) {
      reloaded = reloads;
      loop.isLoading = true;
      try {
        await what();
        failures = 0;
        loop.at = Date.now();
        loop.trouble = "";
      } catch (e) {
        if (end.aborted) return;
        if (!(e instanceof Refusal)) throw e;
        failures++;
        loop.trouble = isDenial(e) ? "" : e.status ? e.title : `${me.node || "the node"} is not responding`;
        failed(e);
      }
      loop.isLoading = false;
      if (reloaded !== reloads) continue; // the response may be older than the user's action
    }
    await rest(failures ? Math.min(30, 2 ** failures) * (0.75 + Math.random() / 2) : seconds, end);
  }
}
