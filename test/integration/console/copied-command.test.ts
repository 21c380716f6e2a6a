import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { commandOf } from "../../../console/page/panels/send/command.ts";
import { needs } from "../../support/platform.ts";

test("a shell passes the words of a copied command unchanged", () => {
  needs("a POSIX shell");
  const text = "-it's \"$HOME\" `id` \\' ! *\n\u001b[201~\u0003";
  const topic = "dev.$(id).Log.string_UTF-8";
  const json = JSON.stringify(text);
  const command = commandOf({
    verb: "send",
    topic,
    codec: "string_UTF-8",
    json,
    places: ["a?b&c"],
  });
  expect(command).not.toMatch(/[^\P{Cc}\n]/u);
  const printed = execFileSync("sh", ["-c", `npx() { printf '%s|' "$@"; }; ${command}`]);
  expect(String(printed)).toBe(`plexo|send|--via|a?b&c|--|${topic}|${text}|`);
});
