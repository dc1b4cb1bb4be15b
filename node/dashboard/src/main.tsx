import { admin, again, answer, ask, identity, pulse, Refusal, staleness } from "./ask";
import type { admin as api } from "./api";
import { keyToken, signIn, tell } from "./dialog";
import { h, say, tone } from "./dom";
import { brand, may, me } from "./me";
import { link, Place } from "./place";
import { account } from "./pages/account";
import { dead } from "./pages/dead";
import { flow } from "./pages/flow";
import { queue } from "./pages/queue";
import { queues } from "./pages/queues";
import { help, search, type Page } from "./search";
import { accountChooser, finishSignIn, forgetIssuer } from "./sso";
import { age, zone } from "./text";

const operator = brand.accounts ? undefined : await import("./operator");
const ours: Record<string, Page> = {
  queues: { name: "Queues", key: "q", make: queues },
  dead: { name: "Dead letters", key: "d", make: dead },
};
const pages: Record<string, Page> = !operator
  ? { ...ours, flow: { name: "Flow", key: "f", make: flow }, account: { name: "Account", key: "a", make: account } }
  : {
      "": { name: "Overview", key: "o", make: operator.overview },
      ...ours,
      accounts: { name: "Accounts", key: "a", make: operator.accounts },
      cluster: { name: "Cluster", key: "c", make: operator.cluster },
      events: { name: "Events", key: "e", make: operator.events },
      settings: { name: "Settings", key: "s", make: operator.nodeSettings },
    };
const parts: Record<string, [string, (at: Place) => HTMLElement]> = {
  queue: ["queues", at => queue(at, operator)],
  account: [brand.accounts ? "account" : "accounts", at => account(at, operator)],
  flow: [brand.accounts ? "flow" : "accounts", flow],
  ...(operator && { node: ["cluster", operator.node] }),
};

// ---- the frame
const links = Object.entries(pages).map(([path, { name }]) => <a href={link([path])}>{name}</a>);
const nav = (
  <nav id="pages" aria-label="Pages">
    {links}
    {brand.links?.map(([name, to]) => (
      <a href={to} rel="noreferrer">
        {name}
      </a>
    ))}
  </nav>
);
const menu = (
  <button
    type="button"
    class="menu quiet"
    aria-expanded="false"
    aria-controls="pages"
    onClick={() => unfold(!nav.classList.contains("open"))}
  >
    Pages
  </button>
);
const unfold = (open: boolean) => {
  nav.classList.toggle("open", open);
  menu.setAttribute("aria-expanded", String(open));
};
const who = <span class="who" />,
  live = (
    <button type="button" class="live quiet" title="Pause updates (p)" onClick={() => pause()}>
      loading
    </button>
  );
const others = operator && new operator.OtherNodes();
const clock = (
  <button
    type="button"
    class="quiet"
    title="Switch between UTC and local time"
    onClick={() => {
      zone.local = !zone.local;
      localStorage.setItem("zone", zone.local ? "local" : "UTC");
      say(clock, zone.local ? "Local" : "UTC");
      go();
    }}
  >
    {zone.local ? "Local" : "UTC"}
  </button>
);
const schemes = ["auto", "light", "dark"];
const scheme = (
  <button
    type="button"
    class="quiet"
    title="Switch the colour scheme"
    onClick={() => paint(schemes[(schemes.indexOf(localStorage.getItem("scheme") ?? "auto") + 1) % 3])}
  />
);
const paint = (how: string) => {
  localStorage.setItem("scheme", how);
  document.documentElement.dataset.scheme = how;
  say(scheme, { auto: "Auto", light: "Light", dark: "Dark" }[how] ?? how);
  dispatchEvent(new Event("resize")); // charts have the colours in their pixels
};
const head = document.getElementById("head")!;
head.append(
  menu,
  nav,
  <span class="prefs">
    {clock}
    {scheme}
  </span>,
  <button type="button" class="search" title="Search (/)" onClick={() => openSearch()}>
    <span>Search</span>
    <kbd>/</kbd>
  </button>,
  who,
  live,
  others?.root ?? "",
);
paint(localStorage.getItem("scheme") ?? "auto");
if (brand.name) document.querySelector(".brand")!.lastChild!.textContent = brand.name;
if (brand.accent) document.documentElement.style.setProperty("--accent", `light-dark(${brand.accent})`);
document.querySelector(".skip")!.addEventListener("click", e => {
  e.preventDefault();
  heading()?.focus();
});

const fit = () => {
  delete head.dataset.tight;
  for (let step = 1; step < 3 && innerWidth > 900 && live.offsetTop > 28; ++step) head.dataset.tight = String(step);
};
new ResizeObserver(fit).observe(head);

let entering: Promise<void> | undefined; // while the sign-in form is open
const pause = () => {
  pulse.paused = !pulse.paused;
  if (!pulse.paused) again();
  watch();
};
/** Old values never look alive: their age stands there, and from 6 s on the way to other nodes. */
const watch = () => {
  const [old, trouble] = (!entering && staleness()) || [0, ""];
  const text = pulse.paused ? "paused" : trouble ? `${age(old)} old: ${trouble}` : place ? "live" : "loading";
  live.hidden = !!entering;
  say(live, text);
  tone(live, pulse.paused ? "warn" : trouble ? "bad" : place ? "ok" : "soft");
  main.classList.toggle("old", !!trouble && !pulse.paused);
  others?.show(old > 6);
};
setInterval(() => document.hidden || watch(), 1000);

// ---- who looks
const signOut = (
  <button
    type="button"
    class="quiet"
    onClick={() => {
      forgetIssuer();
      return answer(admin("session"), { method: "DELETE" }).then(() => location.reload());
    }}
  >
    Sign out
  </button>
);
async function meet() {
  const s = await ask<api.Session>(admin("session"));
  Object.assign(me, {
    auth: s.auth,
    name: s.name ?? "",
    role: s.role,
    roles: s.roles ?? [],
    node: s.node,
    account: s.account ?? "",
    bodies: s.bodies,
  });
  const near = /^(localhost|127\..*|\[::1\])$/.test(location.hostname);
  if (s.auth === "none") {
    who.replaceChildren("Auth: none");
    who.title = "Authentication is disabled: any client that can reach this port has operator access";
    tone(who, near ? "soft" : "bad");
  } else {
    who.title = me.name;
    who.replaceChildren(...accountChooser(s), <span>{s.user ?? me.name.replace(/ \(.*/, "")}</span>, signOut);
    tone(who, "soft");
  }
}
identity.signIn = () =>
  (entering ??= signIn(async (id, secret) => {
    const whole = keyToken.exec(secret) ?? keyToken.exec(id),
      pair = whole ? `${whole[1]}:${whole[2]}` : `${id}:${secret}`;
    const authorization =
      id || whole ? `Basic ${btoa(unescape(encodeURIComponent(pair)))}` : `Bearer ${secret.replace(/[^!-~]/g, "")}`; // a Keystone token, which a terminal may have wrapped
    await ask(admin("session"), { method: "POST", body: {}, fields: { Authorization: authorization } });
  }).then(() => {
    entering = undefined;
    setTimeout(() => {
      const was = place && me.account + me.role; // what is offered depends on who it is
      meet().then(
        () => {
          if (was !== undefined && was !== me.account + me.role) go();
        },
        () => {},
      );
    });
  }));

// ---- where one is
let place: Place | undefined;
const main = document.getElementById("page")!,
  heading = () => main.querySelector<HTMLElement>("h1");
function go() {
  const [path, query = ""] = (location.hash.slice(1) || (brand.accounts ? "queues" : "")).split("?"),
    words = path.split("/").map(w => {
      try {
        return decodeURIComponent(w);
      } catch {
        return w;
      }
    });
  const first = !place,
    [of, make] = parts[words[0]] && words[1] ? parts[words[0]] : [words[0], pages[words[0]]?.make];
  place?.leave();
  place = new Place(words, new URLSearchParams(query));
  main.replaceChildren(
    !may("read") && me.role ? (
      <div class="empty">
        <h1>No read access</h1>
        <p>{`A ${me.role} key can send messages but cannot read them.`}</p>
      </div>
    ) : make ? (
      make(place)
    ) : (
      <div class="empty">
        <h1>Page not found</h1>
        <p>
          <a href="#">Overview</a>
        </p>
      </div>
    ),
  );
  for (const a of links) a.hidden = !!me.role && !may("read");
  links.forEach((a, i) =>
    Object.keys(pages)[i] === of ? a.setAttribute("aria-current", "page") : a.removeAttribute("aria-current"),
  );
  const subject =
    words[0] === "" ? me.node || "Overview" : words.length > 1 ? words.slice(1, 3).join("/") : (pages[of]?.name ?? "?");
  document.title = `${subject} · ${brand.name ?? "Burrow"}`;
  unfold(false);
  const title = heading();
  if (title) title.tabIndex = -1;
  if (first) return;
  scrollTo(0, 0);
  title?.focus({ preventScroll: true });
}
addEventListener("hashchange", go);

// ---- search, and keys
const openSearch = () => search(pages, () => others?.members ?? []);
let going = 0;
addEventListener("keydown", e => {
  const typing = (e.target as HTMLElement).closest?.("input:not([type=checkbox]):not([type=radio]), textarea, select");
  if (document.querySelector("dialog[open]")) return;
  if (e.key === "k" && (e.ctrlKey || e.metaKey)) return (e.preventDefault(), openSearch());
  if (typing || e.ctrlKey || e.metaKey || e.altKey) return;
  const page = Date.now() - going < 1500 && Object.entries(pages).find(([, p]) => p.key === e.key);
  going = e.key === "g" ? Date.now() : 0;
  if (page) location.hash = link([page[0]]);
  else if (e.key === "/") (e.preventDefault(), openSearch());
  else if (e.key === "p") pause();
  else if (e.key === "?") help(pages);
});

addEventListener("unhandledrejection", e => {
  if (e.reason instanceof Refusal) (e.preventDefault(), tell(e.reason.text));
});
finishSignIn()
  .then(meet)
  .catch(() => who.replaceChildren(signOut)) // the tenant is suspended, or the cluster is unavailable
  .finally(() => {
    go();
    watch();
    others?.load(); // while this node can still name them
  });
