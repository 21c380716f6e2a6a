/** `plexo send` against the pydantic model of a Python subscriber. */
import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { openPython } from "./peer.ts";

const subscriber = (field: string) => `
import re, sys
from typing import Annotated
from pydantic import *
from plexo_connect import Neuron, connect_blocking

def fallback(value, handler):
    try:
        return handler(value)
    except ValidationError:
        return 0

class Sample(BaseModel):
    id: str
    n: ${field}

client = connect_blocking(sys.argv[1], name="lab")
client.react(Neuron("Sample", "dev.lab", Sample), lambda sample: print(sample.id)).ready()
print("ready")
sys.stdin.read()`;

/**
 * The field's type, a value that plainly fits, one that does not, whether `send` warns of
 * that, and whether the handler gets it.
 */
test.each([
  ["float", 7, "7", true, false],
  ["Annotated[float, BeforeValidator(float)]", 7, "7", true, true],
  ["Annotated[float, WrapValidator(fallback)]", 7, "x", true, true],
  ['Annotated[str, Field(pattern="^a$")]', "a", "A", true, false],
  ['Annotated[str, Field(pattern=re.compile("^a$", re.I))]', "a", "A", false, true],
  ['Annotated[str, Field(pattern=r"^\\w+$")]', "a", "Größe", true, true],
])("plexo send never fails for a misfit of %s", async (field, good, odd, warns, isHandled) => {
  const url = `mesh://send-${randomUUID().slice(0, 8)}`;
  const { output } = (await openPython()).start("-c", subscriber(field), url);
  await expect.poll(() => output, { timeout: 60_000 }).toEqual({ stdout: "ready\n", stderr: "" });
  // The command waits only 3 s for the subscriber's schema.
  paceClock();
  const messages = Object.entries({ odd, good }).map(([id, n]) => JSON.stringify({ id, n }));
  expect(
    await new TestShell().run("send", "dev.lab.Sample.json", ...messages, "--via", url),
  ).toEqual({
    exitCode: 0,
    stdout: "",
    stderr: expect.stringMatching(
      warns ? /^plexo: warning: lab may refuse message 1: .*\/n .*\n$/ : /^$/,
    ),
  });
  await expect.poll(() => output.stdout).toBe(`ready\n${isHandled ? "odd\n" : ""}good\n`);
});
