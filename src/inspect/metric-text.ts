/** Writes the text format of OpenMetrics. */

export type Labels = Readonly<Record<string, string>>;

export type Sample = readonly [labels: Labels, value: number];

export function lineOf(name: string, [labels, value]: Sample): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  return `${name}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}`;
}

/** A metric family. Source: OpenMetrics 1.0, "Text format". */
export function textOf(
  name: string,
  type: "counter" | "gauge",
  help: string,
  samples: readonly Sample[],
): string {
  const unit = name.endsWith("_bytes") ? [`# UNIT ${name} bytes`] : [];
  const sampleName = type === "counter" ? `${name}_total` : name;
  const lines = samples.map((sample) => lineOf(sampleName, sample));
  return [`# TYPE ${name} ${type}`, ...unit, `# HELP ${name} ${help}`, ...lines, ""].join("\n");
}

export const prometheusContentType = "text/plain; version=0.0.4; charset=utf-8";

/**
 * Converts OpenMetrics to Prometheus's text format 0.0.4, in which a counter's family has the name of
 * its samples. `# UNIT` and `# EOF` are comments there.
 */
export function prometheusTextOf(openMetrics: string): string {
  return openMetrics.replace(
    /^# TYPE (\w+) counter\n(?:# UNIT .*\n)?# HELP \w+/gm,
    "# TYPE $1_total counter\n# HELP $1_total",
  );
}

/** OpenMetrics 1.0, "Escaping". A topic may contain quotes and backslashes. */
function escaped(text: string): string {
  return text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n");
}
