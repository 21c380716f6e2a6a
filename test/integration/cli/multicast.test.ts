import { expect, test } from "vitest";
import { type Outcome, TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";

const topic = "a.B.json";

test("echo and send find each other by multicast, with no address in either", async () => {
  const PLEXO_VIA = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const [echo, send] = [new TestShell(), new TestShell()];
  echo.env["PLEXO_VIA"] = PLEXO_VIA;
  send.env["PLEXO_VIA"] = PLEXO_VIA;
  send.stdin.end("1\n2\n3\n");
  // Whichever starts first waits for the other.
  const [sent, echoed] = await Promise.all([
    send.run("send", topic),
    echo.run("echo", topic, "--count", "3", "--for", "50s"),
  ]);
  expect(sent).toEqual({ exitCode: 0, stdout: "", stderr: "" });
  const lines = echoed.stdout.trimEnd().split("\n");
  expect(lines.map((line) => (JSON.parse(line) as { value: number }).value)).toEqual([1, 2, 3]);
  expect(echoed.stderr).toBe("");
});

test("--via takes bitsPerSecond and hops", async () => {
  const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const via = ["--via", `${url}&bitsPerSecond=5000000&hops=1`];
  const [sent, echoed] = await Promise.all([
    new TestShell().run("send", topic, "7", ...via),
    new TestShell().run("echo", topic, ...via, "--count", "1", "--for", "50s"),
  ]);
  expect(sent.exitCode).toBe(0);
  expect(JSON.parse(echoed.stdout)).toMatchObject({ topic, value: 7 });
});

test("echo with a pattern gets all messages of a topic, including the first", async () => {
  const PLEXO_VIA = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
  const [echo, send] = [new TestShell(), new TestShell()];
  echo.env["PLEXO_VIA"] = PLEXO_VIA;
  send.env["PLEXO_VIA"] = PLEXO_VIA;
  const echoing = echo.run("echo", "a.>", "--count", "1", "--for", "50s");
  const sending = send.run("send", topic);
  send.stdin.end("7\n");
  const [echoed, sent] = await Promise.all([echoing, sending]);
  expect(JSON.parse(echoed.stdout)).toMatchObject({ topic, value: 7 });
  expect(sent).toEqual({ exitCode: 0, stdout: "", stderr: "" });
});

test("whoever sends to somebody who is there reports no loss", async () => {
  const via = ["--via", `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`];
  const echoing = new TestShell().run("echo", topic, ...via, "--count", "9", "--for", "50s");
  const send = (): Promise<Outcome> => new TestShell().run("send", topic, "1", ...via);
  const sent = [await send()];
  // The type has an address by now, so they are ready at different moments.
  sent.push(...(await Promise.all(Array.from({ length: 8 }, send))));
  for (const outcome of sent) expect(outcome).toEqual({ exitCode: 0, stdout: "", stderr: "" });
  expect((await echoing).exitCode).toBe(0);
});

test.each(["1ms", "0"])(
  "send with --wait %s and no receiver says on which interface it looked for one",
  async (wait) => {
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    const send = new TestShell();
    send.stdin.end("1\n");
    const { exitCode, stderr } = await send.run("send", topic, "--via", url, "--wait", wait);
    expect(stderr).toMatch(
      /no receiver for a\.B\.json.*; with multicast, .* has to use the same interface, here .+\n$/,
    );
    expect(exitCode).toBe(1);
  },
);
