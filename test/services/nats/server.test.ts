/** The nats-servers that the tests start. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect as connectSocket } from "node:net";
import process from "node:process";
import { expect, inject, onTestFinished, test } from "vitest";

const program = `
  import { NatsServer } from "./build/test/support/nats-server.js";
  const server = await NatsServer.start(process.argv[1]);
  console.log(server.port);
`;

/** Whether a program on this host accepts connections at the port. */
async function isTaken(port: number): Promise<boolean> {
  const socket = connectSocket(port, "127.0.0.1");
  try {
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

test("a server ends with the run that has started it, even if that is killed", async () => {
  const args = ["--input-type=module", "--eval", program, inject("natsServer")];
  const run = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void run.kill("SIGKILL"));
  const [port] = await once(run.stdout, "data");
  expect(await isTaken(Number(port))).toBe(true);
  run.kill("SIGKILL");
  while (await isTaken(Number(port)));
});
