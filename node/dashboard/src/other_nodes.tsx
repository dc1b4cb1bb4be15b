// The way from a node that does not respond to the same page on the others: to all of them, since one that is cut off
// takes the others for dead.
import { admin, ask, pulse, staleness } from "./ask";
import type { admin as api } from "./api";
import { h } from "./dom";
import { me } from "./me";
import { dashboardOf } from "./reach";

export class OtherNodes {
  members: api.Members["members"] = [];
  readonly root = (<span class="others" />);

  constructor() {
    setInterval(() => document.hidden || pulse.paused || staleness() || this.load(), 30000);
  }

  async load(): Promise<void> {
    this.members = (await ask<api.Members>(admin("members")).catch(() => this)).members;
  }

  show(isNeeded: boolean): void {
    const links = this.members.flatMap(m => {
      const to = isNeeded && m.node !== me.node && m.answers !== "left" && dashboardOf(m);
      return to ? [(<a href={to + location.hash}>{m.node}</a>) as HTMLAnchorElement] : [];
    });
    if (String(links) !== String([...this.root.children])) this.root.replaceChildren(...links);
  }
}
