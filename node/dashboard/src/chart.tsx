import type { admin as api } from "./api";
import { axisStep, type Unit } from "./axis";
import { h, say } from "./dom";
import type { Place } from "./place";
import { clock, when } from "./text";

export interface Series {
  name: string;
  key: string;
  colour: "s1" | "s2" | "s3";
  show: (n: number | null) => string;
  whole?: boolean;
  unit?: Unit;
}
export interface Data {
  from: string;
  step: number;
  series: Record<string, (number | null)[]>;
}
export interface Mark {
  at: number;
  text: string;
}
export const marksOf = ({ events }: api.Events) => events.map((e): Mark => ({ at: Date.parse(e.at), text: e.text }));
const left = 52,
  right = 10,
  top = 8,
  bottom = 22;

/** Lines over time, with gaps where nothing is known. A pointer or the arrow keys read values off; the legend says
 *  them. */
export class Chart {
  private data: Data | undefined;
  private marks: Mark[] = [];
  private begun: number | null = null; // where a part begins that is being marked
  private at: number | null = null; // the point that is read; null: the newest that is known
  private time = (<span class="soft" />);
  private values = this.series.map(() => <b />);
  private keys = this.series.map(s => <i class={s.colour} />);
  private canvas = (
    <canvas
      role="img"
      tabIndex={0}
      aria-label={
        `${this.label}. Use the arrow keys to read values.` +
        (this.mark ? " Hold Shift to select a time range, then press Enter to zoom in." : "")
      }
      onPointermove={e => this.read(this.nearest(e.offsetX))}
      onPointerdown={e => {
        this.begun = this.nearest(e.offsetX);
      }}
      onPointerup={() => this.marked()}
      onPointerleave={() => {
        this.begun = null;
        this.read(null);
      }}
      onBlur={() => this.read(null)}
      onKeydown={e => this.key(e)}
    />
  ) as HTMLCanvasElement;
  private rows = (<tbody />);
  private details = (
    <details class="data" onToggle={() => this.tell()}>
      <summary>Show as table</summary>
      <table aria-label={this.label}>
        <thead>
          <tr>
            <th class="text" scope="col">
              Time
            </th>
            {this.series.map(s => (
              <th scope="col">{s.name}</th>
            ))}
          </tr>
        </thead>
        {this.rows}
      </table>
    </details>
  ) as HTMLDetailsElement;
  root = (
    <figure class="chart">
      <figcaption>
        <b class="label">{this.label}</b>
        {this.series.map((s, i) => (
          <span class="key">
            {this.keys[i]}
            {s.name} {this.values[i]}
          </span>
        ))}
        {this.time}
      </figcaption>
      {this.canvas}
      {this.details}
    </figure>
  );

  /** `mark` is told of a part that somebody draws over. */
  constructor(
    private label: string,
    private series: Series[],
    end: AbortSignal,
    private mark?: (from: number, to: number) => void,
  ) {
    const watch = new ResizeObserver(() => this.draw());
    watch.observe(this.canvas);
    end.addEventListener("abort", () => watch.disconnect());
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.draw(), { signal: end });
  }

  set(data: Data, marks: Mark[] = []) {
    this.data = data;
    this.marks = marks;
    if (this.at !== null && this.at >= this.length) this.at = this.begun = null;
    this.draw();
    this.tell();
  }

  private get length() {
    return this.data ? this.data.series[this.series[0].key].length : 0;
  }
  private when(i: number) {
    return Date.parse(this.data!.from) + i * this.data!.step * 1000;
  }
  private x(i: number) {
    return left + ((this.canvas.clientWidth - left - right) * i) / Math.max(1, this.length - 1);
  }
  private nearest(x: number) {
    const share = (x - left) / (this.canvas.clientWidth - left - right);
    return share < -0.02 || share > 1.02
      ? null
      : Math.max(0, Math.min(this.length - 1, Math.round(share * (this.length - 1))));
  }
  private read(at: number | null) {
    if (this.at === at) return;
    this.at = at;
    this.draw();
  }
  private marked() {
    const [from, to] = [this.begun, this.at].sort((a, b) => a! - b!);
    this.begun = null;
    if (this.mark && from !== null && to !== null && to - from > 1) this.mark(this.when(from), this.when(to));
  }
  private key(e: KeyboardEvent) {
    const by = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10 }[e.key];
    if (e.key === "Enter") this.marked();
    if (!by) return;
    e.preventDefault();
    this.begun = e.shiftKey ? (this.begun ?? this.at) : null;
    this.read(Math.max(0, Math.min(this.length - 1, (this.at ?? this.length - 1) + by)));
  }
  private newest() {
    const all = this.data!.series[this.series[0].key];
    for (let i = all.length - 1; i >= 0; --i) if (all[i] !== null) return i;
    return all.length - 1;
  }
  private tell() {
    if (!this.details.open || !this.data) return;
    const from = Math.max(0, this.length - 30);
    this.rows.replaceChildren(
      ...Array.from({ length: this.length - from }, (_, i) => this.length - 1 - i).map(i => (
        <tr>
          <td class="text">{when(this.when(i))}</td>
          {this.series.map(s => (
            <td>{s.show(this.data!.series[s.key][i])}</td>
          ))}
        </tr>
      )),
    );
  }

  private draw() {
    const { canvas, series, data } = this,
      { clientWidth: wide, clientHeight: tall } = canvas,
      pen = canvas.getContext("2d")!;
    if (!wide || !data) return;
    canvas.width = wide * devicePixelRatio;
    canvas.height = tall * devicePixelRatio;
    pen.scale(devicePixelRatio, devicePixelRatio);
    const style = getComputedStyle(canvas),
      ink = style.color;
    pen.font = `11px ${style.fontFamily}`;
    const line = (x1: number, y1: number, x2: number, y2: number) => {
      pen.beginPath();
      pen.moveTo(x1, y1);
      pen.lineTo(x2, y2);
      pen.stroke();
    };
    const most = Math.max(0, ...series.flatMap(s => data.series[s.key].map(n => n ?? 0))),
      by = Math.max(series[0].whole ? 1 : 0, axisStep(Math.max(1, most), series[0].unit)),
      end = by * Math.max(2, Math.ceil(most / by));
    const y = (v: number) => top + (tall - top - bottom) * (1 - v / end);
    pen.fillStyle = pen.strokeStyle = ink;
    pen.textAlign = "right";
    for (let v = 0; v <= end; v += by) {
      pen.globalAlpha = 1;
      pen.fillText(series[0].show(v).replace("/s", "").replace(/\.0\b/, ""), left - 8, y(v) + 4);
      pen.globalAlpha = 0.16;
      line(left, Math.round(y(v)) + 0.5, wide - right, Math.round(y(v)) + 0.5);
    }
    this.hours(pen, wide, tall);
    series.forEach((s, i) =>
      this.curve(pen, data.series[s.key], getComputedStyle(this.keys[i]).backgroundColor, y, i === 0),
    );
    pen.strokeStyle = ink;
    pen.setLineDash([3, 3]);
    // one line for what came together
    const marked = new Set(this.marks.map(m => Math.round((m.at - this.when(0)) / (data.step * 1000))));
    for (const at of marked) if (at >= 0 && at < this.length) line(this.x(at), top, this.x(at), tall - bottom);
    pen.setLineDash([]);
    if (this.mark && this.begun !== null && this.at !== null) {
      pen.globalAlpha = 0.12;
      pen.fillStyle = ink;
      pen.fillRect(this.x(this.begun), top, this.x(this.at) - this.x(this.begun), tall - top - bottom);
      pen.globalAlpha = 1;
    }
    const shown = this.at ?? this.newest();
    if (this.at !== null) line(this.x(shown), top, this.x(shown), tall - bottom);
    const mark = this.marks.find(m => this.at !== null && Math.abs(m.at - this.when(shown)) <= data.step * 1000);
    say(this.time, `${when(this.when(shown))}${mark ? `  ${mark.text}` : ""}`);
    series.forEach((s, i) => say(this.values[i], s.show(data.series[s.key][shown] ?? null)));
  }

  private hours(pen: CanvasRenderingContext2D, wide: number, tall: number) {
    const span = this.length * this.data!.step,
      from = this.when(0) / 1000;
    const every = [60, 300, 900, 3600, 7200, 14400, 21600].find(n => (span / n) * 64 < wide - left) ?? 43200;
    pen.globalAlpha = 1;
    pen.textAlign = "center";
    for (let t = Math.ceil(from / every) * every; t < from + span; t += every) {
      const x = this.x((t - from) / this.data!.step);
      if (x > left + 14 && x < wide - 18) pen.fillText(clock(t * 1000), x, tall - 6);
    }
  }

  private curve(
    pen: CanvasRenderingContext2D,
    values: (number | null)[],
    colour: string,
    y: (v: number) => number,
    filled: boolean,
  ) {
    pen.strokeStyle = pen.fillStyle = colour;
    pen.lineWidth = 1.75;
    pen.lineJoin = "round";
    for (let i = 0; i < values.length; ++i) {
      if (values[i] === null) continue;
      const first = i;
      pen.beginPath();
      for (; i < values.length && values[i] !== null; ++i) pen.lineTo(this.x(i), y(values[i]!));
      if (i === first + 1) pen.arc(this.x(first), y(values[first]!), 1.5, 0, 7); // one point alone
      pen.stroke();
      if (!filled) continue;
      pen.lineTo(this.x(i - 1), y(0));
      pen.lineTo(this.x(first), y(0));
      pen.globalAlpha = 0.1;
      pen.fill();
      pen.globalAlpha = 1;
    }
    pen.lineWidth = 1;
  }
}

const part = (data: Data, from: number, to: number): Data => ({
  from: new Date(Date.parse(data.from) + from * data.step * 1000).toISOString(),
  step: data.step,
  series: Object.fromEntries(Object.entries(data.series).map(([key, all]) => [key, all.slice(from, to)])),
});

const spans: [string, number][] = [
  ["5 m", 300],
  ["15 m", 900],
  ["1 h", 3600],
  ["6 h", 21600],
  ["24 h", 86400],
];

/** What part of the past charts show. Ranges are relative, so that a link made today shows the last hour tomorrow,
 *  too; but for a part that somebody marked in a chart, which stays. */
export class Range {
  private part = (
    <button
      type="button"
      class="chip"
      title="Return to the latest data"
      onClick={() => this.set({ from: "", to: "" })}
    />
  );
  private buttons = spans.map(([name, span]) => (
    <button type="button" onClick={() => this.set({ span: span === 900 ? "" : String(span), from: "", to: "" })}>
      {name}
    </button>
  ));
  root = (
    <div class="range">
      {this.part}
      <div class="choice" role="group" aria-label="Time range">
        {this.buttons}
      </div>
    </div>
  );
  constructor(
    private at: Place,
    private changed: () => void,
  ) {
    this.show();
  }

  readonly mark = (from: number, to: number) =>
    this.set({
      from: new Date(from).toISOString().slice(0, 19) + "Z",
      to: new Date(to).toISOString().slice(0, 19) + "Z",
    });
  private get from() {
    return Date.parse(this.at.get("from"));
  }
  private set(what: Record<string, string>) {
    for (const [name, value] of Object.entries(what)) this.at.set(name, value);
    this.show();
    this.changed();
  }
  private show() {
    this.buttons.forEach((b, i) =>
      b.setAttribute("aria-pressed", String(!this.from && spans[i][1] === (+this.at.get("span") || 900))),
    );
    this.part.hidden = !this.from;
    if (this.from) say(this.part, `${when(this.at.get("from"))} to ${when(this.at.get("to"))} ×`);
  }
  /** How far back to ask for. */
  get seconds() {
    return this.from
      ? Math.max(60, Math.min(86400, Math.ceil((Date.now() - this.from) / 1000) + 60))
      : +this.at.get("span") || 900;
  }
  /** Of a past that has just begun only what is known is shown, unless somebody asked for a span. */
  private known(data: Data): Data {
    const all = Object.values(data.series),
      least = 24,
      last = all[0].length,
      first = all[0].findIndex((_, i) => all.some(one => one[i] !== null));
    const from = Math.min(first < 0 ? last : first, last - least);
    if (this.at.get("span") || from < last / 3) return data;
    return part(data, from, last);
  }
  cut(data: Data): Data {
    if (!this.from) return this.known(data);
    const begin = Date.parse(data.from),
      step = data.step * 1000,
      first = Math.max(0, Math.round((this.from - begin) / step)),
      last = Math.max(first + 1, Math.round((Date.parse(this.at.get("to")) - begin) / step));
    return part(data, first, last + 1);
  }
}
