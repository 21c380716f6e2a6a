import { expect, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";

async function quietArgs(): Promise<readonly string[]> {
  const [port, multicastPort] = [await freePort(), await freePort()];
  const ports = ["--port", String(port), "--multicast-port", String(multicastPort)];
  return ["doctor", "--interface", "127.0.0.1", ...ports];
}

test("plexo doctor prints each finding as a line of JSON in a pipe", async () => {
  const { exitCode, stdout, stderr } = await new TestShell().run(...(await quietArgs()));
  const findings = linesOf(stdout);
  expect(findings.filter(({ state }) => state === "wrong")).toEqual([]);
  expect(findings).toContainEqual(expect.objectContaining({ check: "multicast", state: "ok" }));
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
});

test("plexo doctor prints text on a terminal, unless JSON is asked for", async () => {
  const args = await quietArgs();
  const [plain, json] = [new TestShell(), new TestShell()];
  for (const { stdout } of [plain, json]) Object.assign(stdout, { isTTY: true, columns: 80 });
  plain.env["NO_COLOR"] = "1";
  const { stdout } = await plain.run(...args);
  expect(stdout).toMatch(/^ok {6}What is sent to groups on 127\.0\.0\.1 comes back$/m);
  expect(stdout).toMatch(/\n\nNothing that can be seen here keeps plexo from working\.\n$/);
  expect((await json.run(...args, "--json")).stdout).toMatch(/^\{"check":"node",/);
});

test.each([
  [["--interface", "no-such"], /^plexo: no interface "no-such" with an IPv4 address; there are: /],
  [["--interface", ""], /Give a name or an address, or leave the option out;/],
  [["--port", "0"], /'--port <number>' argument '0' is invalid\. Give a number from 1 to 65535;/],
  [["--multicast-port", "x"], /argument 'x' is invalid/],
  [["5580"], /see plexo help doctor$/m],
])("plexo doctor %s is refused", async (args, message) => {
  const { exitCode, stderr } = await new TestShell().run("doctor", ...args);
  expect(stderr).toMatch(message);
  expect(exitCode).toBe(2);
});

test("the help of plexo doctor fits a terminal of 80 columns", async () => {
  const { stdout } = await new TestShell().run("help", "doctor");
  for (const line of stdout.split("\n")) expect(line.length).toBeLessThanOrEqual(80);
});
