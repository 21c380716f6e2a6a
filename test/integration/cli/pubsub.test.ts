import { Buffer } from "node:buffer";
import { setImmediate } from "node:timers/promises";
import type { RawReactant } from "plexo";
import { PubSubGanglion, type TcpAddress } from "plexo/pubsub";
import { afterEach, describe, expect, test } from "vitest";
import { turn, until } from "../../../src/testing/until.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";

const open: PubSubGanglion[] = [];
const topic = "a.B.json";

afterEach(async () => {
  await Promise.all(open.splice(0).map((ganglion) => ganglion.close()));
});

async function makePublisher(): Promise<{ publisher: PubSubGanglion; place: string }> {
  const publisher = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  open.push(publisher);
  await publisher.opened;
  const { host, port } = publisher.address as TcpAddress;
  return { publisher, place: `${host}:${port}` };
}

interface Subscriber {
  readonly subscriber: PubSubGanglion;
  /** Resolves when the publisher knows the subscription. */
  readonly ready: Promise<void>;
}

function makeSubscriber(port: number, reactant: RawReactant): Subscriber {
  const peer = { host: "127.0.0.1", port };
  const subscriber = new PubSubGanglion({ peers: [peer], retryMinMs: 1, retryMaxMs: 10 });
  open.push(subscriber);
  subscriber.on("incident", () => {});
  const { ready } = subscriber.reactRaw(topic, reactant);
  return { subscriber, ready };
}

/** Creates a subscriber that records the received texts. */
function makeReader(port: number): Subscriber & { readonly got: readonly string[] } {
  const got: string[] = [];
  const reader = makeSubscriber(port, (bytes) => got.push(Buffer.from(bytes).toString()));
  return { ...reader, got };
}

function valuesIn(stdout: string): unknown[] {
  const lines = stdout.trimEnd().split("\n");
  return lines.map((line) => (JSON.parse(line) as { value: unknown }).value);
}

const done = { exitCode: 0, stdout: "", stderr: "" };

describe("plexo echo over pub/sub", () => {
  test.each(["--via", "PLEXO_VIA"])("listens to all peers in the URL, given by %s", async (how) => {
    const [one, other] = [await makePublisher(), await makePublisher()];
    const url = `pubsub://?peers=${one.place},${other.place}`;
    const shell = new TestShell();
    if (how === "PLEXO_VIA") shell.env["PLEXO_VIA"] = url;
    const via = how === "--via" ? ["--via", url] : [];
    const ended = shell.run("echo", "a.>", ...via, "--count", "2");
    for (const [value, { publisher }] of [one, other].entries()) {
      await publisher.ready(topic, { receivers: 1, watchers: true });
      await publisher.transmitRaw(topic, Buffer.from(`${value}`));
    }
    const { exitCode, stdout, stderr } = await ended;
    expect(new Set(valuesIn(stdout))).toEqual(new Set([0, 1]));
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  });
});

describe("plexo echo over pub/sub without peers", () => {
  test.each([
    ["pubsub://127.0.0.1:5570", "pubsub://?peers=127.0.0.1:5570"],
    ["pubsub://[::1]?segment=lan", "pubsub://?peers=[::1]"],
    ["pubsub://127.0.0.1:5570?curve=me.keys", "pubsub://?peers=127.0.0.1:5570&curve=me.keys"],
    ["pubsub://127.0.0.1:0", "pubsub://?peers=HOST:PORT"],
    ["pubsub://*:5570", "pubsub://?peers=HOST:PORT"],
    ["pubsub+ipc:///run/x.sock", "pubsub+ipc://?peers=/run/x.sock"],
  ])("refuses %s, which would receive nothing, and suggests a URL", async (url, right) => {
    expect(await new TestShell().run("echo", "a.>", "--via", url)).toEqual({
      exitCode: 2,
      stdout: "",
      stderr:
        `plexo: ${url} has no peers, so nothing can arrive; ` +
        `to hear what is published there: ${right}\n`,
    });
  });
});

describe("plexo send over pub/sub", () => {
  const shellWith = (input: string): TestShell => {
    const shell = new TestShell();
    shell.stdin.end(input);
    return shell;
  };

  test.each([
    ["pubsub://?peers=127.0.0.1:5570", "pubsub://HOST:PORT"],
    ["PUBSUB://?segment=lan&peers=[::1]", "pubsub://HOST:PORT"],
    ["pubsub+ipc://?peers=/run/x.sock", "pubsub+ipc:///PATH.sock"],
  ])("refuses %s, which would reach nobody, and suggests a URL", async (url, right) => {
    expect(await shellWith("1\n").run("send", topic, "--via", url, "--wait", "0")).toEqual({
      exitCode: 2,
      stdout: "",
      stderr: `plexo: ${url} only subscribes; to publish, give an address of this machine: ${right}\n`,
    });
  });

  test("waits for a subscriber, which gets all messages", async () => {
    const port = await freePort();
    const ended = shellWith("1\n2\n").run("send", topic, "--via", `pubsub://127.0.0.1:${port}`);
    const { got } = makeReader(port);
    expect(await ended).toEqual(done);
    expect(got).toEqual(["1", "2"]);
  });

  test("ends with 1 when no subscriber wants the topic", async () => {
    const port = await freePort();
    const { subscriber } = makeReader(port);
    subscriber.reactRaw("a.Other.json", () => {});
    const args = ["send", "a.Third.json", "--via", `pubsub://127.0.0.1:${port}`, "--wait", "100ms"];
    expect(await shellWith("1\n").run(...args)).toEqual({
      exitCode: 1,
      stdout: "",
      stderr:
        "plexo: no receiver for a.Third.json within 100 ms; start one, " +
        "or raise --wait (0 sends without waiting)\n",
    });
  });

  test("waits again when its subscriber has left, and loses nothing", async () => {
    const port = await freePort();
    const shell = new TestShell();
    const ended = shell.run("send", topic, "--via", `pubsub://127.0.0.1:${port}`);
    const first = makeReader(port);
    shell.stdin.write("1\n");
    await until("the first has its message", () => first.got.length === 1);
    await first.subscriber.close();
    await turn();
    shell.stdin.end("2\n3\n");
    const second = makeReader(port);
    expect(await ended).toEqual(done);
    expect(second.got).toEqual(["2", "3"]);
  });

  test("fails if one of two transports has no subscriber", async () => {
    const ports = [await freePort(), await freePort()];
    const { got } = makeReader(ports[0]);
    const via = ports.flatMap((port) => ["--via", `pubsub://127.0.0.1:${port}`]);
    const { exitCode, stderr } = await new TestShell().run("send", topic, "1", ...via);
    expect([exitCode, got]).toEqual([1, ["1"]]);
    expect(stderr).toContain("(1 unclaimed)");
  });

  test("with --wait 0 reports how many messages reached nobody, even if a subscriber came later", async () => {
    const port = await freePort();
    const shell = new TestShell();
    const args = ["--via", `pubsub://127.0.0.1:${port}`, "--wait", "0", "--quiet"];
    const ended = shell.run("send", topic, ...args);
    shell.stdin.write("1\n2\n");
    await until("they are read", () => shell.stdin.readableLength === 0);
    const { ready, got } = makeReader(port);
    await ready;
    shell.stdin.end("3\n");
    const { exitCode, stderr } = await ended;
    expect(got).toEqual(["3"]);
    expect(stderr).toBe(
      "plexo: messages that were not sent: 2 (2 unclaimed); " +
        "the receiver was away or too slow, or refused the connection\n",
    );
    expect(exitCode).toBe(1);
  });

  test("waits for a subscriber that is slow, and loses nothing", { tags: "long" }, async () => {
    const port = await freePort();
    const lines = Array.from({ length: 20_000 }, (_, index) => `[${index},"${"x".repeat(1_000)}"]`);
    const ended = shellWith(lines.join("\n")).run(
      "send",
      topic,
      "--via",
      `pubsub://127.0.0.1:${port}`,
    );
    let count = 0;
    makeSubscriber(port, async () => {
      count += 1;
      await setImmediate();
    });
    // On a slow machine the wait exceeds three seconds, which the command rightly reports.
    const stderr = expect.stringMatching(/^(plexo: .* has held this publisher back .*\n)*$/);
    expect(await ended).toEqual({ ...done, stderr });
    await until("it has them all", () => count === lines.length);
  });

  test("continues when one of its subscribers has gone, and reports how many messages that one lost", {
    tags: "long",
  }, async () => {
    const port = await freePort();
    const shell = new TestShell();
    const ended = shell.run("send", topic, "--via", `pubsub://127.0.0.1:${port}`, "--quiet");
    const stuck = makeSubscriber(port, () => new Promise(() => {}));
    const reader = makeReader(port);
    await Promise.all([stuck.ready, reader.ready]);
    const lines = Array.from({ length: 20_000 }, (_, index) => `[${index},"${"x".repeat(1_000)}"]`);
    shell.stdin.end(lines.join("\n"));
    let [before, turnsWithout] = [0, 0];
    await until("nothing more comes", () => {
      turnsWithout = reader.got.length === before ? turnsWithout + 1 : 0;
      before = reader.got.length;
      return before > 0 && turnsWithout > 20;
    });
    await stuck.subscriber.close({ lingerMs: 0 });
    const { exitCode, stderr } = await ended;
    expect(reader.got).toEqual(lines);
    expect(stderr).toMatch(/^plexo: messages that were not sent: (\d+) \(\1 closed\)/);
    expect(exitCode).toBe(1);
  });
});
