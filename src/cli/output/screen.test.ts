import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { readBufferedText } from "../../../test/support/buffered-text.ts";
import { Screen } from "./screen.ts";

/** A terminal of 10 columns and 4 rows, whose standard error is the same. */
function terminal(env = {}) {
  const stdout = Object.assign(new PassThrough(), { isTTY: true, columns: 10, rows: 4 });
  const screen = new Screen({ stdout, stderr: stdout, env });
  const written = () => readBufferedText(stdout);
  return { screen, stdout, written };
}

test("new lines take the place of those before, also if these are wrapped by then", () => {
  const { screen, stdout, written } = terminal();
  screen.replace(["one", "123456789"]);
  expect(written()).toBe("one\n123456789\n");
  stdout.columns = 5;
  screen.replace(["two"]);
  expect(written()).toBe("\r\u001b[3A\u001b[Jtwo\n");
  screen.finish(["end"]);
  screen.replace(["next"]);
  expect(written()).toBe("\r\u001b[1A\u001b[Jend\nnext\n");
});

test("errors appear above the lines", () => {
  const { screen, written } = terminal();
  screen.replace(["one"]);
  screen.stderr.write("error\n");
  screen.stderr.write("another\n");
  const erasure = "\r\u001b[1A\u001b[J";
  expect(written()).toBe(`one\n${erasure}error\none\n${erasure}another\none\n`);
});

test("lines without room are counted, but all of the last ones are printed", () => {
  const { screen, written } = terminal();
  screen.replace(["1", "2", "3", "4"]);
  expect(written()).toBe("1\n2\n… 2 more\n");
  screen.finish(["1", "2", "3", "4"]);
  expect(written()).toContain("1\n2\n3\n4\n");
});

test("a line that is wrapped takes the room of several", () => {
  const { screen, written } = terminal();
  const long = "x".repeat(15);
  screen.replace([long, "2"]);
  expect(written()).toBe(`${long}\n2\n`);
  screen.replace(["1", long, "3"]);
  expect(written()).toBe("\r\u001b[3A\u001b[J1\n… 2 more\n");
});

test("a terminal without control sequences gets none, and NO_COLOR is heeded", () => {
  const { screen, written } = terminal({ TERM: "dumb" });
  screen.replace(["1"]);
  screen.replace(["2"]);
  expect(written()).toBe("1\n2\n");
  expect(screen.hasColor).toBe(false);
  expect(terminal({ NO_COLOR: "1" }).screen.hasColor).toBe(false);
  expect(terminal({ NO_COLOR: "" }).screen.hasColor).toBe(true);
});

test("a row of two lines is shown as a whole, and counts as one", () => {
  const { screen, written } = terminal();
  screen.replace(["head", "a\n  1", "b\n  2"]);
  expect(written()).toBe("head\n… 2 more\n");
  screen.replace(["a\n  1", "b"]);
  expect(written()).toBe("\r\u001b[2A\u001b[Ja\n  1\nb\n");
});
