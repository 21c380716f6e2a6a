import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { type Ganglion, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { PairGanglion } from "plexo/pair";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { makeDeafPeer } from "./deaf-peer.ts";

const open: Ganglion[] = [];

afterEach(async () => {
  await Promise.all(open.splice(0).map((ganglion) => ganglion.close()));
});

interface Receiver {
  readonly peer: PairGanglion;
  readonly url: string;
  readonly got: string[];
  /** Resolves when `count` messages have arrived. */
  readonly has: (count: number) => Promise<void>;
}

/** Opens the other end of a pair, which records what it receives. */
async function makeReceiver(port = 0): Promise<Receiver> {
  const peer = new PairGanglion({ bind: { host: "127.0.0.1", port } });
  open.push(peer);
  await peer.opened;
  const got: string[] = [];
  let look = (): void => {};
  peer.reactRaw("a.>", (bytes, { topic }) => {
    got.push(`${topic} ${Buffer.from(bytes).toString()}`);
    look();
  });
  const has = (count: number): Promise<void> =>
    new Promise((resolve) => {
      look = () => {
        if (got.length >= count) resolve();
      };
      look();
    });
  return { peer, url: `pair://127.0.0.1:${peer.address.port}`, got, has };
}

function shellWith(input: string): TestShell {
  const shell = new TestShell();
  shell.stdin.end(input);
  return shell;
}

const done = { exitCode: 0, stdout: "", stderr: "" };

describe("plexo send", () => {
  test.each([
    ["a.B.json", ' {"n": 9007199254740993}\n\n[]', ['{"n": 9007199254740993}', "[]"]],
    ["a.B.string_UTF-8", "one\r\n\n {", ["one", "", " {"]],
    ["a.B.bytes", "6162\n\n7A\n", ["ab", "", "z"]],
  ])("sends the lines of standard input on %s as its codec says", async (topic, input, sent) => {
    const { url, got } = await makeReceiver();
    expect(await shellWith(input).run("send", topic, "--via", url)).toEqual(done);
    expect(got).toEqual(sent.map((payload) => `${topic} ${payload}`));
  });

  test.each([
    ["a.B.json", ['{"n": 1}', "-2", "[\n3]"], ['{"n": 1}', "-2", "[\n3]"]],
    ["a.B.string_UTF-8", ["one two", "", "--", "-3"], ["one two", "", "-3"]],
    ["a.B.bytes", ["6162", "7A"], ["ab", "z"]],
  ])("sends its arguments on %s, and reads no input", async (topic, messages, sent) => {
    const { url, got } = await makeReceiver();
    const shell = shellWith("0\n");
    shell.stdin.isTTY = true;
    expect(await shell.run("send", "--via", url, topic, ...messages)).toEqual(done);
    expect(got).toEqual(sent.map((payload) => `${topic} ${payload}`));
  });

  test.each([
    { keep: true, isTTY: true, flags: [], warns: true },
    { keep: "id", isTTY: true, flags: [], warns: true },
    { keep: true, isTTY: false, flags: [], warns: false },
    { keep: true, isTTY: true, flags: ["--quiet"], warns: false },
    { keep: undefined, isTTY: true, flags: [], warns: false },
  ])("warns in a terminal that a kept value turns stale: %j", async (row) => {
    const Stop = new Neuron("Stop", "a", jsonCodec(), { keep: row.keep });
    const url = `pair://127.0.0.1:${await freePort()}`;
    const drive = await Plexus.open(`${url}?bind`);
    open.push(drive);
    const got: unknown[] = [];
    drive.react(Stop, (value) => void got.push(value));
    const shell = new TestShell();
    Object.assign(shell.stderr, { isTTY: row.isTTY });
    paceClock();
    const outcome = await shell.run("send", Stop.name, '{"id":1}', "--via", url, ...row.flags);
    const stderr = row.warns ? expect.stringMatching(/^plexo: warning: .* turns stale .*\n$/) : "";
    expect(outcome).toEqual({ ...done, stderr });
    await expect.poll(() => got).toEqual([{ id: 1 }]);
  });

  test("sends no argument if one of them is wrong", async () => {
    const { url, got } = await makeReceiver();
    const { exitCode } = await new TestShell().run("send", "a.B.json", "1", "{n:1}", "--via", url);
    expect({ exitCode, got }).toEqual({ exitCode: 2, got: [] });
  });

  test("ends with 130 on Ctrl-C while an argument waits for a receiver", async () => {
    const shell = new TestShell();
    const ended = shell.run("send", "a.B.json", "1", "--via", "pair://127.0.0.1:0?bind");
    shell.interrupt();
    expect(await ended).toEqual({ ...done, exitCode: 130 });
  });

  test("sends each line as soon as it is there, and ends with 130 on Ctrl-C", async () => {
    const { url, got, has } = await makeReceiver();
    const shell = new TestShell();
    const ended = shell.run("send", "a.B.json", "--via", url);
    shell.stdin.write("1\n2\n3");
    await has(2);
    shell.interrupt();
    expect(await ended).toEqual({ ...done, exitCode: 130 });
    expect(got).toEqual(["a.B.json 1", "a.B.json 2"]);
  });

  test("sends more lines than its queue holds, all of them and in order", async () => {
    const { url, got } = await makeReceiver();
    const numbers = Array.from({ length: 5_000 }, (_, index) => String(index));
    const padding = " ".repeat(1_000);
    const input = numbers.map((number) => `[${number},${padding}0]\n`).join("");
    expect(await shellWith(input).run("send", "a.B.json", "--via", url)).toEqual(done);
    expect(got.map((line) => /\[(\d+)/.exec(line)?.[1])).toEqual(numbers);
  });

  test("stops with 1 at a bad line and names it; those before it are sent", async () => {
    const { url, got } = await makeReceiver();
    const outcome = await shellWith("1\n\n2\n{bad\n4\n").run("send", "a.B.json", "--via", url);
    expect(outcome.stderr).toMatch(/^plexo: line 4: not JSON: .*\n$/);
    expect(outcome.exitCode).toBe(1);
    expect(got).toEqual(["a.B.json 1", "a.B.json 2"]);
  });

  test("sends on each transport", async () => {
    const [one, other] = [await makeReceiver(), await makeReceiver()];
    await shellWith("1\n2\n").run("send", "a.B.json", "--via", one.url, "--via", other.url);
    expect([...one.got, ...other.got]).toEqual([1, 2, 1, 2].map((value) => `a.B.json ${value}`));
  });

  test("with no line to send needs no receiver", async () => {
    const url = "pair://127.0.0.1:0?bind";
    expect(await shellWith("\n").run("send", "a.B.json", "--via", url)).toEqual(done);
  });

  test("ends with 1 when no receiver comes in time, and says what to do", async () => {
    const args = ["send", "a.B.json", "--via", "pair://127.0.0.1:0?bind", "--wait", "1ms"];
    const { exitCode, stderr } = await shellWith("1\n").run(...args);
    expect(stderr).toMatch(/^plexo: no receiver for a\.B\.json within 1 ms; .*--wait.*\n$/);
    expect(exitCode).toBe(1);
  });

  test.each(["pair://127.0.0.1:1", "pair://127.0.0.1:0?bind", "pubsub://127.0.0.1:0"])(
    "with --wait 0 and no receiver on %s, ends soon and says how many were not sent",
    async (url) => {
      const args = ["send", "a.B.json", "--via", url, "--wait", "0", "--quiet"];
      // Less than the 10 s that a receiver gets.
      const { exitCode, stderr } = await withinFakeTime(9_500, () =>
        shellWith("1\n2\n").run(...args),
      );
      expect(stderr).toBe(
        "plexo: messages that were not sent: 2; there was no receiver for a.B.json; " +
          "start one, or raise --wait\n",
      );
      expect(exitCode).toBe(1);
    },
  );

  test("with --wait 0 and no receiver, ends soon with more lines than are queued", async () => {
    const args = ["send", "a.B.json", "--via", "pair://127.0.0.1:0?bind", "--wait", "0", "--quiet"];
    const { exitCode, stderr } = await shellWith("1\n".repeat(1_500)).run(...args);
    expect(stderr).toMatch(
      /^plexo: messages .*: 1001; there was no receiver .*\nplexo: line 1001: .* is full at 1000 /,
    );
    expect(exitCode).toBe(1);
  });

  test("with --wait 0 a receiver that is there, or connects in the meantime, gets everything", async () => {
    const { url, got } = await makeReceiver();
    const args = ["send", "a.B.json", "--via", url, "--wait", "0"];
    expect(await shellWith("1\n2\n").run(...args)).toEqual(done);
    const shell = new TestShell();
    const port = await freePort();
    const ended = shell.run(
      "send",
      "a.B.json",
      "--via",
      `pair://127.0.0.1:${port}`,
      ...args.slice(4),
      "-q",
    );
    shell.stdin.write("3\n");
    const late = await makeReceiver(port);
    await late.has(1);
    shell.stdin.end("4\n");
    expect(await ended).toEqual(done);
    expect([...got, ...late.got]).toEqual([1, 2, 3, 4].map((value) => `a.B.json ${value}`));
  });

  test("with --wait 0 and nothing to send ends with 0", async () => {
    const args = ["send", "a.B.json", "--via", "pair://127.0.0.1:0?bind", "--wait", "0"];
    expect(await shellWith("\n").run(...args)).toEqual(done);
  });

  test("ends with 130 on Ctrl-C while it waits for a receiver", async () => {
    const shell = shellWith("1\n");
    const ended = shell.run("send", "a.B.json", "--via", "pair://127.0.0.1:0?bind");
    shell.stdin.on("end", () => shell.interrupt());
    expect(await ended).toEqual({ ...done, exitCode: 130 });
  });

  test("ends with 1 when the connection breaks before the receiver has confirmed", async () => {
    const { port, hungUp } = await makeDeafPeer('"last"');
    const args = ["send", "a.B.json", "--via", `pair://127.0.0.1:${port}`, "--quiet"];
    const { exitCode, stderr } = await shellWith('1\n2\n"last"\n').run(...args);
    await hungUp;
    expect(stderr).toBe(
      "plexo: messages that may not have arrived: 3 (3 unconfirmed); " +
        "the receiver was away or too slow, or refused the connection\n",
    );
    expect(exitCode).toBe(1);
  });

  test("explains at a terminal what it does with the input", async () => {
    const { url } = await makeReceiver();
    const shell = shellWith("1\n");
    shell.stdin.isTTY = true;
    const { exitCode, stderr } = await shell.run("send", "a.B.json", "--via", url);
    expect(stderr).toBe(
      "plexo: each line is sent as one message of a.B.json; Ctrl-D ends the input\n",
    );
    expect(exitCode).toBe(0);
  });
});

/** Runs `act` on a fake clock that stops after `timeMs`, so that a longer wait never ends. */
async function withinFakeTime(timeMs, act) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const result = act();
  // Loading code takes real time, in which the clock must not run.
  for (let leftMs = timeMs; leftMs > 0; leftMs -= 100) {
    await vi.dynamicImportSettled();
    if ((await Promise.race([result, sleep(10)])) !== undefined) break;
    vi.advanceTimersByTime(100);
  }
  return await result;
}
