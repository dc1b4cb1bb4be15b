import { columnWidths } from "./column_widths";
import { h, printable, say, tone } from "./dom";

export interface Column<T> {
  name: string;
  sort?: string; // what a click on the head sorts by
  descending?: boolean; // at the first click, although it is text
  show: (row: T) => string;
  title?: (row: T) => string; // the tooltip, if `show` shortens the text
  link?: (row: T) => string; // empty for a row that leads nowhere
  action?: (row: T) => unknown; // the text is a button
  optional?: boolean; // left out while it is empty in all rows
  tone?: (row: T) => string; // bad, warn, soft
  text?: boolean; // left; figures stand right, one digit below the other
  wide?: boolean; // left out on narrow screens
  isExcerpt?: boolean; // it is cut anyway, so it does not wrap
  part?: number; // of the width, beside others: 1 if not given
}
interface Options<T> {
  key: (row: T) => string;
  pick?: (keys: Set<string>) => void; // rows can be chosen
  sort?: { by: string; down: boolean };
  sorted?: (by: string, down: boolean) => void;
  need?: (from: number) => void; // rows from there on are in sight and not there yet
  open?: (row: T) => void;
  whole?: boolean; // up to wholeMax, all rows are elements, and their texts wrap
}
interface Line {
  tr: HTMLTableRowElement;
  cells: HTMLElement[];
  box: HTMLInputElement;
  at: number;
  key?: string;
}
const lineHeight = 36,
  spare = 6,
  wholeMax = 200;
/** A narrower table stacks the cells of each row, unless all its texts fit. */
const stackedBelow = 520;
/** In units of the font's size, as in app.css. */
const headScale = 0.93,
  boxWidth = 2.4,
  cellPadding = 1.6; // with some to spare for rounding
/** Where room is lacking, a short column stays whole for as long as the long ones keep this much of their width. */
const shortMax = 130,
  pixelsPerPart = 30;

const classOf = (c: Column<never>): string =>
  [c.text && "text", c.wide && "wide", c.isExcerpt && "excerpt"].filter(Boolean).join(" ");

const ruler = h("canvas").getContext("2d")!;

/** A table of any length that scrolls with the page. Only the rows in sight are elements, and these are used again. */
export class Table<T> {
  rows: (T | undefined)[] = [];
  readonly chosen = new Set<string>();
  /** The numbers of the first and the last row that are drawn. */
  inSight = [0, 0];
  private isStacked = false;
  private lines: Line[] = [];
  private textWidths = this.columns.map(() => 0); // they only grow, so that updates seldom move a column
  private above = (<td />);
  private below = (<td />);
  private heads = this.columns.map(c => (
    <th scope="col" class={classOf(c)}>
      {c.sort ? (
        <button type="button" onClick={() => this.order(c.sort!)}>
          {c.name}
        </button>
      ) : (
        c.name
      )}
    </th>
  ));
  private all = (
    <input
      type="checkbox"
      aria-label="Select all loaded rows"
      onChange={e => this.choose(this.rows, e.currentTarget.checked)}
    />
  );
  private end = (
    <tr class="gap" aria-hidden="true">
      {this.below}
    </tr>
  );
  private body = (
    <tbody>
      <tr class="gap" aria-hidden="true">
        {this.above}
      </tr>
      {this.end}
    </tbody>
  );
  root = (
    <table aria-label={this.label}>
      <thead>
        <tr>
          {this.o.pick && <th class="box">{this.all}</th>}
          {this.heads}
        </tr>
      </thead>
      {this.body}
    </table>
  );

  constructor(
    private label: string,
    private columns: Column<T>[],
    private o: Options<T>,
    end: AbortSignal,
  ) {
    addEventListener("scroll", () => this.isWhole() || this.draw(), { passive: true, signal: end });
    addEventListener("resize", () => this.draw(), { signal: end });
    // Also when the table is first shown, or a panel opens beside it.
    const observer = new ResizeObserver(() => requestAnimationFrame(() => this.fit()));
    observer.observe(this.root);
    end.addEventListener("abort", () => observer.disconnect());
    this.heads.forEach((th, i) => this.columns[i].sort && th.setAttribute("aria-sort", this.sorting(i)));
  }

  set(rows: (T | undefined)[]) {
    this.rows = rows;
    this.root.setAttribute("aria-rowcount", String(rows.length + 1));
    this.columns.forEach((c, i) => (this.heads[i].hidden = !!c.optional && !rows.some(row => row && c.show(row))));
    this.draw();
  }

  clear() {
    this.choose(this.rows, false);
    this.chosen.clear();
    this.o.pick?.(this.chosen);
    this.draw();
  }

  private sorting(i: number) {
    const { by, down } = this.o.sort ?? { by: "", down: false };
    return this.columns[i].sort !== by ? "none" : down ? "descending" : "ascending";
  }
  private order(by: string) {
    const now = this.o.sort,
      first = this.columns.find(c => c.sort === by)!;
    this.o.sort = { by, down: now?.by === by ? !now.down : (first.descending ?? !first.text) };
    this.heads.forEach((th, i) => this.columns[i].sort && th.setAttribute("aria-sort", this.sorting(i)));
    this.o.sorted?.(by, this.o.sort.down);
  }
  private choose(rows: (T | undefined)[], on: boolean) {
    for (const row of rows) if (row) on ? this.chosen.add(this.o.key(row)) : this.chosen.delete(this.o.key(row));
    this.o.pick?.(this.chosen);
    this.draw();
  }

  private isWhole(): boolean {
    return (this.o.whole || this.isStacked) && this.rows.length <= wholeMax;
  }

  draw() {
    this.root.classList.toggle("uniform", !this.isWhole());
    const top = this.body.getBoundingClientRect().top,
      height = (this.isStacked && this.lines[0]?.tr.getBoundingClientRect().height) || lineHeight,
      count = this.isWhole() ? wholeMax : Math.ceil(innerHeight / height) + 2 * spare;
    const first = Math.max(0, Math.min(this.rows.length - count, Math.floor(-top / height) - spare)),
      last = Math.min(this.rows.length, first + count);
    this.inSight = [first, Math.max(first, last - 1)];
    const shown = this.rows.slice(first, last),
      lines = this.linesFor(shown, first);
    lines.forEach((line, i) => this.fill(line, shown[i]));
    this.arrange(lines);
    this.fit();
    this.above.style.height = `${first * height}px`;
    this.below.style.height = `${(this.rows.length - last) * height}px`;
    const missing = shown.findIndex(row => row === undefined);
    if (missing >= 0) this.o.need?.(first + missing);
  }

  /** Sets the columns' widths from the texts that have been in sight. */
  private fit(): void {
    const shown = this.heads.flatMap((th, i) => (th.offsetParent ? [i] : []));
    if (!shown.length) return;
    const { fontSize, fontFamily } = getComputedStyle(this.root),
      padding = cellPadding * parseFloat(fontSize),
      tableWidth = this.root.clientWidth;
    ruler.font = `${fontSize} ${fontFamily}`;
    const demands = shown.map(i => {
      const { name, part = 1 } = this.columns[i];
      const texts = this.lines.map(line => line.cells[i].textContent!),
        head = headScale * ruler.measureText(name + (this.sorting(i) === "none" ? "" : " ↓")).width;
      // The page's digits are all as wide as a zero.
      const widths = texts.map(text => ruler.measureText(text.slice(0, 300).replace(/\d/g, "0")).width);
      this.textWidths[i] = Math.max(this.textWidths[i], head, ...widths);
      return { needed: this.textWidths[i] + padding, part };
    });
    const available = tableWidth - (this.o.pick ? boxWidth * parseFloat(fontSize) : 0);
    const needed = demands.reduce((sum, one) => sum + one.needed, 0);
    const isStacked = tableWidth < stackedBelow && needed > available;
    if (isStacked !== this.isStacked) {
      this.root.classList.toggle("stacked", (this.isStacked = isStacked));
      requestAnimationFrame(() => this.draw());
    }
    if (needed > available)
      for (const one of demands) one.part = one.needed <= shortMax ? one.needed : one.part * pixelsPerPart;
    columnWidths(demands, available).forEach((width, n) => {
      this.heads[shown[n]].style.width = `${(100 * width) / tableWidth}%`;
    });
  }

  /** A row keeps its element while it is in sight, so the focus stays on it when the list scrolls or changes. */
  private linesFor(rows: (T | undefined)[], first: number) {
    const free = new Set(this.lines),
      byKey = new Map(this.lines.map(line => [line.key, line]));
    const keys = Array.from(rows, row => (row === undefined ? undefined : this.o.key(row)));
    const take = (line?: Line) => (line && free.delete(line) ? line : undefined);
    const kept = keys.map(key => (key === undefined ? undefined : take(byKey.get(key))));
    // A placeholder keeps its element when its row arrives.
    const placed = kept.map((line, i) => line ?? take([...free].find(other => other.at === first + i)));
    const lines = placed.map(line => line ?? take([...free][0]) ?? this.line());
    lines.forEach((line, i) => Object.assign(line, { at: first + i, key: keys[i] }));
    for (const line of free) {
      line.tr.remove();
      Object.assign(line, { at: -1, key: undefined });
    }
    this.lines = [...lines, ...free];
    return lines;
  }

  /** Moving an element removes its focus, so the other rows move around the focused one. */
  private arrange(lines: Line[]) {
    let next: Element = this.end;
    for (const { tr } of [...lines].reverse()) {
      if (tr.contains(document.activeElement)) {
        while (tr.nextElementSibling && tr.nextElementSibling !== next) tr.nextElementSibling.remove();
      } else if (tr.nextElementSibling !== next) {
        next.before(tr);
      }
      next = tr;
    }
  }

  private fill({ tr, cells, box, at }: Line, row: T | undefined) {
    tr.setAttribute("aria-rowindex", String(at + 2));
    if (row) {
      const key = this.o.key(row);
      box.checked = this.chosen.has(key);
      if (this.o.pick) box.setAttribute("aria-label", `Select ${key}`);
    }
    this.columns.forEach((c, i) => {
      const text = row ? c.show(row) : "…";
      say(cells[i], text);
      if (c.text) cells[i].title = printable((row && c.title?.(row)) || text);
      cells[i].parentElement!.hidden = this.heads[i].hidden;
      if (c.action) cells[i].hidden = !text;
      const href = row && c.link?.(row);
      href ? cells[i].setAttribute("href", href) : cells[i].removeAttribute("href");
      if (c.tone) tone(cells[i], row ? c.tone(row) : "");
    });
  }

  private line(): Line {
    const cells = this.columns.map((c, i) =>
      c.link ? (
        <a />
      ) : c.action || (this.o.open && !i) ? (
        <button type="button" class="link" onClick={() => this.act(line, c.action ?? this.o.open!)} />
      ) : (
        <span />
      ),
    );
    const box = (
      <input type="checkbox" onChange={() => this.rows[line.at] && this.choose([this.rows[line.at]], box.checked)} />
    ) as HTMLInputElement;
    const tr = (
      <tr>
        {this.o.pick && <td class="box">{box}</td>}
        {cells.map((cell, i) => (
          <td class={classOf(this.columns[i])} data-label={this.columns[i].name}>
            {cell}
          </td>
        ))}
      </tr>
    ) as HTMLTableRowElement;
    const line: Line = { tr, cells, box, at: -1 };
    return line;
  }
  private act(line: Line, action: (row: T) => unknown): unknown {
    const row = this.rows[line.at];
    return row && action(row);
  }
}
