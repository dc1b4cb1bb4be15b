// Divides a table's width, so that no text is cut while another column has room to spare.
export interface Demand {
  needed: number; // pixels for the column's longest text
  part: number; // its weight beside the others
}

/** If all texts fit, no column gets less than it needs. Otherwise none gets more. The rest is divided by weight. */
export function columnWidths(demands: Demand[], available: number): number[] {
  const sum = (list: Demand[], name: keyof Demand): number => list.reduce((total, one) => total + one[name], 0);
  const direction = sum(demands, "needed") <= available ? 1 : -1;
  let flexible = demands;
  for (;;) {
    const exact = demands.filter(one => !flexible.includes(one)),
      perPart = (available - sum(exact, "needed")) / sum(flexible, "part"),
      remaining = flexible.filter(one => direction * (one.part * perPart - one.needed) >= 0);
    if (remaining.length === flexible.length)
      return demands.map(one => (flexible.includes(one) ? one.part * perPart : one.needed));
    flexible = remaining;
  }
}
