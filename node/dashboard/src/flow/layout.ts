// Places a small graph on a grid, so that messages flow from left to right. An arrow that skips columns gets a cell in
// each of them, and so never passes behind a box. The result depends only on the graph's shape, never on its figures.
import type { Arrow, Graph, Station } from "./graph";

export interface Cell {
  column: number;
  row: number;
}
export interface Layout {
  cells: Map<Station, Cell>;
  routes: Map<Arrow, Cell[]>; // from its source to its target
}
interface Link {
  arrow: Arrow;
  left: Station;
  right: Station;
}

/** Orders the stations so that only an arrow that closes a loop leads back. */
function sourcesFirst({ stations, arrows }: Graph): Station[] {
  const seen = new Set<Station>(),
    order: Station[] = [];
  const visit = (station: Station) => {
    if (seen.has(station)) return;
    seen.add(station);
    for (const arrow of arrows) if (arrow.from === station) visit(arrow.to);
    order.unshift(station);
  };
  stations.forEach(visit);
  return order;
}

function columnsOf(order: Station[], links: Link[]): Map<Station, number> {
  const columns = new Map<Station, number>();
  for (const station of order)
    columns.set(station, Math.max(0, ...links.filter(l => l.right === station).map(l => columns.get(l.left)! + 1)));
  // A station without sources stands next to its nearest target.
  for (const station of order) {
    const targets = links.filter(l => l.left === station).map(l => columns.get(l.right)!);
    if (columns.get(station) === 0 && targets.length) columns.set(station, Math.min(...targets) - 1);
  }
  return columns;
}

function connectedTo(first: Station, links: Link[]): Station[] {
  const found = new Set([first]);
  for (const station of found)
    for (const { left, right } of links) if (left === station || right === station) found.add(left).add(right);
  return [...found];
}

/** Stations without arrows come last, `columnsMax` to a row. */
export function layOut(graph: Graph, columnsMax: number): Layout {
  const order = sourcesFirst(graph);
  const links = graph.arrows
    .filter(arrow => arrow.from !== arrow.to)
    .map((arrow): Link => {
      const [left, right] = [arrow.from, arrow.to].sort((a, b) => order.indexOf(a) - order.indexOf(b));
      return { arrow, left, right };
    });
  const columns = columnsOf(order, links),
    layout: Layout = { cells: new Map(), routes: new Map() },
    freeRows = new Map<number, number>();
  const take = (column: number, wantedRow: number): Cell => {
    const row = Math.max(wantedRow, freeRows.get(column) ?? 0);
    freeRows.set(column, row + 1);
    return { column, row };
  };
  const place = (station: Station, wantedRow: number): Cell => {
    if (layout.cells.has(station)) return layout.cells.get(station)!;
    const cell = take(columns.get(station)!, wantedRow);
    layout.cells.set(station, cell);
    for (const { arrow, right } of links.filter(l => l.left === station)) {
      const route = [cell];
      for (let column = cell.column + 1; column < columns.get(right)!; column++)
        route.push(take(column, route[route.length - 1].row));
      route.push(place(right, route[route.length - 1].row));
      layout.routes.set(arrow, arrow.to === right ? route : route.reverse());
    }
    return cell;
  };
  const bottom = () => Math.max(0, ...freeRows.values()),
    alone: Station[] = [];
  for (const station of graph.stations) {
    if (layout.cells.has(station)) continue;
    const group = connectedTo(station, links).sort((a, b) => columns.get(a)! - columns.get(b)!),
      top = bottom();
    if (group.length === 1) alone.push(station);
    else for (const member of group) place(member, top);
  }
  alone.forEach((station, i) =>
    layout.cells.set(station, { column: i % columnsMax, row: bottom() + Math.floor(i / columnsMax) }),
  );
  return layout;
}
