import { once } from "node:events";
import { createServer } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { WebSocketServerGanglion } from "../../../src/ganglion/websocket/server.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { quietPlexus } from "../../support/wired.ts";

const topic = "dev.home.Door.json";

describe.each(["nats", "mqtt", "ws"])("while it waits for a %s server", (scheme) => {
  test.each([
    [["ls"], "waitForServer"],
    [["ls", "--watch"], "waitForServer"],
    [["why", topic], "waitForServer"],
    [["nodes"], "waitForServer"],
    [["types"], "waitForServer"],
    [["echo", topic], "waitForServer"],
    [["echo", topic], "waitForServer="],
    [["hz", topic], "waitForServer=true"],
  ])("%j with ?%s ends at the first Ctrl-C", async (args, flag) => {
    const shell = new TestShell();
    const server = createServer((socket) => {
      socket.destroy();
      shell.interrupt();
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const via = `${scheme}://127.0.0.1:${server.address().port}?${flag}`;
    expect(await shell.run(...args, "--via", via)).toMatchObject({ exitCode: 130, stdout: "" });
  });
});

test("an observer shows the network of a WebSocket server that starts later", async () => {
  const absent = createServer((socket) => socket.destroy());
  await once(absent.listen(0, "127.0.0.1"), "listening");
  const bind = { host: "127.0.0.1", port: absent.address().port };
  const outcome = new TestShell().run(
    "nodes",
    "--via",
    `ws://127.0.0.1:${bind.port}?waitForServer`,
  );
  await once(absent, "connection");
  await once(absent.close(), "close");
  quietPlexus({ name: "cellar", ganglia: [new WebSocketServerGanglion({ bind })] });
  expect(await outcome).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("cellar") });
});
