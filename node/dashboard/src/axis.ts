// The distance between the lines of a chart. At most three steps reach the largest value, and each line has a value
// that its label shows without rounding.
export type Unit = "bytes" | "seconds";

const day = 86400,
  timeSteps = [1, 2, 5, 10, 20, 60, 120, 300, 600, 1200, 3600, 7200, 14400, 28800];

export function axisStep(most: number, unit?: Unit): number {
  const rough = most / 3;
  if (unit === "bytes") return 2 ** Math.ceil(Math.log2(rough));
  if (unit === "seconds") return timeSteps.find(n => n >= rough) ?? day * Math.max(1, axisStep(most / day));
  const ten = 10 ** Math.floor(Math.log10(rough));
  return [1, 2, 5, 10].map(n => n * ten).find(n => n >= rough)!;
}
