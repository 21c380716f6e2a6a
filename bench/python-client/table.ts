import { amount } from "../report.ts";
import type { Figure } from "../side-by-side.ts";

export const pythonClientTitle = "Python";

type Figures = ReadonlyMap<string, Figure>;

export function pythonClientTable(rates: Figures, requestUs: Figures): string {
  return [
    "| client | messages/s | request, µs |",
    "| --- | ---: | ---: |",
    ...[...rates].map(
      ([name, rate]) => `| ${name} | ${cell(rate)} | ${cell(requestUs.get(name))} |`,
    ),
  ].join("\n");
}

function cell(figure: Figure | undefined): string {
  return figure ? `${amount(figure.median)} ± ${amount((figure.max - figure.min) / 2)}` : "";
}
