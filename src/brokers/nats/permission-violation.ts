/**
 * Parses a permission violation from the text of a NATS server error.
 *
 * Source: nats-server, `server/client.go`: "Permissions Violation for", then "Publish to", "Publish
 * with Reply of" or "Subscription to", and the subject as Go's `%q` writes it. The client library
 * finds the subject only if `%q` escapes nothing in it.
 */
export interface PermissionViolation {
  readonly operation: "publish" | "subscribe";
  readonly subject: string;
}

const violationPattern =
  /permissions violation for (publish|subscription) (?:to|with reply of) "((?:[^"\\]|\\.)*)"/i;

/** Returns undefined if the text is not a permission violation. */
export function parsePermissionViolation(text: string): PermissionViolation | undefined {
  const [, operation, subject] = violationPattern.exec(text) ?? [];
  if (operation === undefined || subject === undefined) return undefined;
  return {
    operation: operation.toLowerCase() === "publish" ? "publish" : "subscribe",
    subject: unquoted(subject),
  };
}

const escape = /\\(?:x([\da-f]{2})|u([\da-f]{4})|U([\da-f]{8})|(.))/g;
/** Go's single-letter escapes for control characters. */
const letters: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

/**
 * Undoes Go's `strconv.Quote`, which writes unprintable characters, such as emoji newer than the Go
 * release, as numbers.
 */
function unquoted(text: string): string {
  return text.replaceAll(
    escape,
    (_, byte?: string, short?: string, long?: string, letter: string = "") => {
      const number = byte ?? short ?? long;
      if (number !== undefined) return String.fromCodePoint(Number.parseInt(number, 16));
      return letters[letter] ?? letter;
    },
  );
}
