/** Parts of file names that are safe in a header, and on every file system. */

/** `2026-12-21-143500` in a time zone. Default: that of this machine. */
export function stampOf(timeMs: number, timeZone?: string): string {
  // Swedish is written as in ISO 8601.
  return new Date(timeMs).toLocaleString("sv", { timeZone }).replace(" ", "-").replaceAll(":", "");
}

/** The type's name in a topic, which any program can choose, in ASCII letters and digits. */
export function safeNameOf(topic: string): string {
  const name = topic.split(".").at(-2) ?? topic;
  return name.replaceAll(/\W+/g, "_").slice(0, 80) || "type";
}
