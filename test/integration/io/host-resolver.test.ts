import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { HostResolver } from "../../../src/io/host-resolver.ts";
import { SocketFolder } from "../../support/socket-folder.ts";
import { Mailbox } from "../../support/zmtp/mailbox.ts";
import { ManualClock } from "../../support/zmtp/manual-clock.ts";

/** A name server that knows no name, and does not answer questions for `silent` ones. */
async function nameServer(): Promise<{ readonly server: string; readonly asked: Mailbox<string> }> {
  const socket: Socket = createSocket("udp4");
  const asked = new Mailbox<string>();
  socket.on("message", (question, { port, address }) => {
    const isSilent = question.includes("silent");
    // RFC 1035, 4.1.1: the question comes back as a response (QR) with the code 3, name error.
    const answer = Buffer.from(question);
    answer.writeUInt16BE(0x8183, 2);
    if (!isSilent) socket.send(answer, port, address);
    asked.put(isSilent ? "silent" : "answered");
  });
  socket.bind(0, "127.0.0.1");
  await once(socket, "listening");
  onTestFinished(() => void socket.close());
  return { server: `127.0.0.1:${socket.address().port}`, asked };
}

interface Call {
  readonly host: string;
  resolve(addresses: readonly string[]): void;
  reject(cause: Error): void;
}

async function namesUnderTest(hosts = "") {
  const folder = new SocketFolder();
  onTestFinished(() => folder.remove());
  const hostsFile = folder.at("hosts").path;
  writeFileSync(hostsFile, hosts);
  const { server, asked } = await nameServer();
  const clock = new ManualClock();
  const calls = new Mailbox<Call>();
  const names = new HostResolver({
    hostsFile,
    servers: [server],
    clock,
    resolver: (host) =>
      new Promise((resolve, reject) => {
        calls.put({ host, resolve, reject });
      }),
  });
  return { names, asked, clock, calls };
}

test("an address is its own, and a name in the file of hosts has all it has there", async () => {
  const { names, calls } = await namesUnderTest(
    "127.0.0.1 localhost # cellar\n::1\tlocalhost ip6-localhost\r\n10.0.0.7 Cellar.example cellar\n\nodd cellar\n",
  );
  expect(await names.addressesOf("10.1.1.1")).toEqual(["10.1.1.1"]);
  expect(await names.addressesOf("fe80::1%eth0")).toEqual(["fe80::1%eth0"]);
  expect(await names.addressesOf("localhost")).toEqual(["127.0.0.1", "::1"]);
  expect(await names.addressesOf("CELLAR")).toEqual(["10.0.0.7"]);
  expect(calls.left).toEqual([]);
});

test("a name has one look-up at a time, and whoever asks meanwhile gets its answer", async () => {
  const { names, calls } = await namesUnderTest();
  const both = [names.addressesOf("bar.example"), names.addressesOf("Bar.example")];
  (await calls.take()).resolve(["10.0.0.1"]);
  expect(await Promise.all(both)).toEqual([["10.0.0.1"], ["10.0.0.1"]]);
  const again = names.addressesOf("bar.example");
  (await calls.take()).reject(new Error("no"));
  await expect(again).rejects.toThrow("no");
  expect(calls.left).toEqual([]);
});

test("names without an answer occupy one thread, and do not keep others waiting", async () => {
  const { names, asked, clock, calls } = await namesUnderTest();
  const silent = ["a.silent", "b.silent"].map((name) => names.addressesOf(name));
  expect([await asked.take(), await asked.take()]).toEqual(["silent", "silent"]);
  clock.advance(1_000);
  const first = await calls.take();
  const good = names.addressesOf("bar.example");
  const next = await calls.take();
  expect(next.host).toBe("bar.example");
  next.resolve(["10.0.0.1"]);
  expect(await good).toEqual(["10.0.0.1"]);
  // What the resolver finds by other means counts, also late.
  first.reject(new Error("EAI_AGAIN"));
  await expect(silent[0]).rejects.toThrow("EAI_AGAIN");
  (await calls.take()).resolve(["10.0.0.2"]);
  expect(await silent[1]).toEqual(["10.0.0.2"]);
});
