import { once } from "node:events";
import { expect, test } from "vitest";
import { readBufferedText } from "../../../test/support/buffered-text.ts";
import { linesOf, TestShell } from "../../../test/support/cli/shell.ts";
import { RowOutput } from "./row-output.ts";

test("a program that does not read is behind, until it has read everything", async () => {
  const shell = new TestShell();
  const output = new RowOutput([], { json: true, key: "topic" }, shell);
  const row = (text) => ({ topic: "dev.Log.json", text });
  const long = row("x".repeat(100_000));
  output.update([long]);
  expect(output.isBehind).toBe(true);
  const drained = once(shell.stdout, "drain");
  const read = shell.stdout.setEncoding("utf8").toArray();
  await drained;
  expect(output.isBehind).toBe(false);
  await output.finish([row("last")]);
  shell.stdout.end();
  expect(linesOf((await read).join(""))).toEqual([long, row("last")]);
});

test("of thousands of rows only those are laid out that a screen has room for", () => {
  const shell = new TestShell();
  Object.assign(shell.stdout, { isTTY: true, columns: 80, rows: 30 });
  let count = 0;
  const cell = (row) => {
    count += 1;
    return `${row.number}`;
  };
  const rows = Array.from({ length: 5_000 }, (_, number) => ({ number }));
  new RowOutput([{ title: "number", cell }], { json: false }, shell).update(rows);
  expect(count).toBe(30);
  const lines = readBufferedText(shell.stdout).trimEnd().split("\n");
  expect(lines).toHaveLength(29);
  expect(lines.slice(-2)).toEqual(["26", "… 4973 more"]);
});
