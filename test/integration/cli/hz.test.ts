import { Buffer } from "node:buffer";
import type { Ganglion } from "plexo";
import { PairGanglion } from "plexo/pair";
import { PubSubGanglion } from "plexo/pubsub";
import { afterEach, describe, expect, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";

const open: Ganglion[] = [];

afterEach(async () => {
  await Promise.all(open.splice(0).map((ganglion) => ganglion.close()));
});

const host = "127.0.0.1";

/** A sender over each transport, and the URL with which it is heard. */
const senders = {
  async pair() {
    const peer = new PairGanglion({ bind: { host, port: 0 } });
    open.push(peer);
    await peer.opened;
    return { peer, url: `pair://${host}:${peer.address.port}` };
  },
  async pubsub() {
    const peer = new PubSubGanglion({ bind: { host, port: 0 } });
    open.push(peer);
    await peer.opened;
    return { peer, url: `pubsub://?peers=${host}:${peer.address.port}` };
  },
};

describe("plexo hz", () => {
  test.each(["pair", "pubsub"] as const)(
    "prints JSON lines for programs, over %s, and on Ctrl-C the figures of the whole time",
    async (transport) => {
      const { peer, url } = await senders[transport]();
      const shell = new TestShell();
      const ended = shell.run("hz", "a.>", "--via", url, "--window", "1h");
      await peer.ready("a.B.json", { receivers: 1, watchers: true });
      for (const text of ["1", "22", "333"]) await peer.transmitRaw("a.B.json", Buffer.from(text));
      await shell.printed(/"messages":3.*\n/);
      shell.interrupt();
      const { exitCode, stdout, stderr } = await ended;
      expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
      const rows = linesOf(stdout);
      expect(rows.length).toBeGreaterThan(1);
      for (const row of rows) expect(row).toMatchObject({ topic: "a.B.json" });
      expect(rows.at(-1)).toMatchObject({ messages: 3, gapMsMin: expect.any(Number) });
    },
  );

  test("prints a table on a terminal, and control characters as text", async () => {
    const { peer, url } = await senders.pair();
    const shell = new TestShell();
    shell.stdout.isTTY = true;
    shell.stdout.columns = 80;
    shell.env["NO_COLOR"] = "1";
    const ended = shell.run("hz", ">", "--via", url);
    await peer.ready("a.B.json", { receivers: 1, watchers: true });
    await peer.transmitRaw("a.B.json", Buffer.from("1"));
    await shell.printed(/a\.B\.json/);
    shell.interrupt();
    const { stdout } = await ended;
    const [heading = "", row = "", last = ""] = stdout.split("\n");
    expect(heading).toMatch(/^topic +messages\/s +bytes\/s +min gap +max gap$/);
    expect(row).toMatch(/^a\.B\.json +- +- +- +-$/);
    // The last table takes the place of the first one.
    expect(last).toBe(`\r\u001b[2A\u001b[J${heading}`);
  });

  test("with --once prints one line for each topic and ends", async () => {
    const { peer, url } = await senders.pair();
    const shell = new TestShell();
    // They wait for the other end, so that they are there at once.
    for (const topic of ["a.B.json", "a.C.json"]) await peer.transmitRaw(topic, Buffer.from("1"));
    const args = ["hz", "a.>", "--via", url, "--once", "--window", "1s"];
    const { exitCode, stdout } = await shell.run(...args);
    expect(stdout).toMatch(/^.*"topic":"a\.B\.json".*\n.*"topic":"a\.C\.json".*\n$/);
    expect(exitCode).toBe(0);
  });

  test("with --once ends with 1 if no message came", async () => {
    const args = ["hz", "a.B.json", "--via", `pair://${host}:0?bind`, "--once", "--window", "1ms"];
    expect(await new TestShell().run(...args)).toEqual({
      exitCode: 1,
      stdout: "",
      stderr: "plexo: no message of a.B.json within 1 ms\n",
    });
  });
});
