// Draws a graph: boxes and labels are HTML, so that they keep their focus and can be read aloud, over arrows in SVG.
import { h, Rows, say, tone } from "../dom";
import { count, rate } from "../text";
import type { Arrow, Graph, Station } from "./graph";
import { layOut, type Cell, type Layout } from "./layout";

// In pixels, as in the rule for .station.
const box = { width: 184, height: 68 },
  pitch = { x: 268, y: 84 };

function svg(tag: string, attributes: Record<string, string>): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return element;
}

/** `shift` separates several arrows between the same two boxes. */
function shapeOf(route: Cell[], shift: number) {
  const direction = Math.sign(route[1].column - route[0].column);
  const edge = (cell: Cell, side: number) => cell.column * pitch.x + (box.width * (1 + side * direction)) / 2,
    middle = (cell: Cell) => cell.row * pitch.y + box.height / 2 + shift;
  const curves = route.slice(1).map((to, i) => {
    const [x0, y0, x1, y1] = [edge(route[i], 1), middle(route[i]), edge(to, -1), middle(to)],
      x = (x0 + x1) / 2;
    return {
      path: `${i ? "L" : "M"}${x0} ${y0}C${x} ${y0} ${x - 8 * direction} ${y1} ${x1 - 8 * direction} ${y1}`,
      x,
      y: (y0 + y1) / 2,
    };
  });
  const last = route[route.length - 1];
  return {
    line: curves.map(curve => curve.path).join(""),
    head: `M${edge(last, -1)} ${middle(last)}l${-8 * direction} -4v8z`,
    x: curves[0].x,
    y: curves[0].y,
  };
}

export class Diagram {
  private layout: Layout = { cells: new Map(), routes: new Map() };
  private centre?: Station;
  private lines = svg("svg", { "aria-hidden": "true" });
  private labels = (<div aria-hidden="true" />);
  private boxes = new Rows<Station>(
    <div />,
    station => station.id,
    station => this.box(station),
  );
  private sheet = (<div>{[this.lines, this.labels, this.boxes.root]}</div>);
  readonly root = (
    <div class="flow" role="group" aria-label="Flow diagram; the table has the same data">
      {this.sheet}
    </div>
  );

  constructor(
    private pageOf: (station: Station) => string,
    private focusOn: (id: string) => void,
  ) {}

  set(graph: Graph, centre?: Station) {
    this.centre = centre;
    this.layout = layOut(graph, Math.max(1, Math.floor(Math.min(innerWidth, 1200) / pitch.x)));
    const cells = [...this.layout.cells.values()];
    this.sheet.style.width = `${Math.max(0, ...cells.map(cell => cell.column)) * pitch.x + box.width}px`;
    this.sheet.style.height = `${Math.max(0, ...cells.map(cell => cell.row)) * pitch.y + box.height}px`;
    this.boxes.set([...this.layout.cells.keys()]);
    this.lines.replaceChildren();
    this.labels.replaceChildren();
    const labelled = new Set<string>();
    for (const [arrow, route] of this.layout.routes) {
      const shapes = [0, 22, -22].map(shift => shapeOf(route, shift)),
        shape = shapes.find(({ x, y }) => !labelled.has(`${x} ${y}`)) ?? shapes[0];
      labelled.add(`${shape.x} ${shape.y}`);
      this.draw(arrow, shape);
    }
  }

  private draw(arrow: Arrow, { line, head, x, y }: ReturnType<typeof shapeOf>) {
    const colour = arrow.problem?.tone ?? (arrow.rate ? "flowing" : "soft"),
      dashes = arrow.kind === "dead letters" ? "5 4" : "none";
    this.lines.append(
      svg("path", { d: line, fill: "none", "stroke-dasharray": dashes, "data-tone": colour }),
      svg("path", { d: head, fill: "currentColor", "data-tone": colour }),
    );
    if (arrow.rate === undefined) return;
    const note = arrow.problem?.text ?? (arrow.kind === "filtered subscription" ? "filtered" : "");
    this.labels.append(
      <span
        class="rate"
        data-tone={colour}
        style={`left: ${x}px; top: ${y}px`}
        title={arrow.waiting ? `${count(arrow.waiting)} waiting` : ""}
      >
        {rate(arrow.rate)}
        {note && <small>{note}</small>}
      </span>,
    );
  }

  private box({ id, page }: Station) {
    const kind = <small />,
      name = h("a"),
      detail = <small />,
      zoom = (
        <button type="button" class="quiet" title="Show its neighbours" onClick={() => this.focusOn(id)}>
          ⇄
        </button>
      ),
      element = <div class="station">{[kind, name, detail, page.length > 0 && zoom]}</div>;
    const fill = (station: Station) => {
      const { column, row } = this.layout.cells.get(station)!;
      element.style.left = `${column * pitch.x}px`;
      element.style.top = `${row * pitch.y}px`;
      element.dataset.kind = station.kind;
      element.setAttribute("aria-current", String(station === this.centre));
      tone(element, station.problem?.tone ?? "");
      say(kind, station.kind + (station.problem ? `: ${station.problem.text}` : ""));
      say(name, (name.title = station.name));
      say(detail, (detail.title = station.detail));
      name.href = this.pageOf(station);
      zoom.setAttribute("aria-label", `Show the neighbours of ${station.name}`);
    };
    return { element, fill };
  }
}
