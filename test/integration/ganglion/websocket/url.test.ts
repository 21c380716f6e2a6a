import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { WebSocketGanglion } from "../../../../src/ganglion/websocket/index.ts";
import type { WebSocketServerGanglion } from "../../../../src/ganglion/websocket/server.ts";
import { webSocketUrls } from "../../../../src/ganglion/websocket/url.ts";
import { openGanglion } from "../../../../src/plexus/open-ganglion.ts";
import { UsageError } from "../../../../src/util/errors.ts";
import { makeCertificates } from "../../../services/nats/certificates.ts";

const token = "0123456789abcdef0123456789abcdef";

async function open<G = WebSocketServerGanglion>(url: string, options = {}): Promise<G> {
  const ganglion = await openGanglion(url, options);
  ganglion.on("incident", () => {});
  onTestFinished(() => ganglion.close());
  return ganglion as G;
}

async function statusAt(url: string, options = {}) {
  return (await open<WebSocketGanglion>(url, options)).status.getSnapshot();
}

function tokenFileWith(content: string | Uint8Array): string {
  const folder = mkdtempSync(join(tmpdir(), "plexo-token-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "token"), content, { mode: 0o600 });
  return `tokenFile=${encodeURIComponent(join(folder, "token"))}`;
}

test.each(["ws://127.0.0.1:0?bind", "WS://127.0.0.1:0/?bind=true", "ws://127.0.0.1:0/a/b?bind"])(
  "a client connects to the server at %s",
  async (url) => {
    expect(await statusAt((await open(url)).url)).toMatchObject({ state: "connected" });
  },
);

test("an IPv6 address has brackets", async ({ skip }) => {
  const server = await open("ws://[::1]:0?bind").catch((error: Error) => {
    if (/EADDRNOTAVAIL|EAFNOSUPPORT/.test(error.message)) skip("this machine has no IPv6");
    throw error;
  });
  expect(server.url).toMatch(/^ws:\/\/\[::1\]:\d+$/);
  expect(await statusAt(server.url)).toMatchObject({ state: "connected" });
});

test("a client at another path does not connect", async () => {
  const { url } = await open("ws://127.0.0.1:0/live?bind");
  expect(await statusAt(`${url}ly`)).toMatchObject({ state: "connecting" });
});

test("a server on all addresses needs a token", async () => {
  await expect(open("ws://*:0?bind")).rejects.toThrow(/token/);
});

describe("a token file", () => {
  test.each([`${token}\n`, `${token}\r\n`, `\uFEFF${token}\r\n\r\n`])("may be %j", async (text) => {
    const { url } = await open(`ws://127.0.0.1:0?bind&${tokenFileWith(text)}`);
    expect(await statusAt(url, { token })).toMatchObject({ state: "connected" });
    expect(await statusAt(`${url}?${tokenFileWith(token)}`)).toMatchObject({ state: "connected" });
    await expect(open(url)).rejects.toThrow(/token/);
  });

  test.each([
    ["empty", "\n"],
    ["in UTF-16 without a byte order mark", Buffer.from(`${token}\r\n`, "utf16le")],
    ["two lines long", `${token}\n${token}\n`],
  ])("that is %s is rejected", async (_, content) => {
    const opening = open(`ws://127.0.0.1:0?bind&${tokenFileWith(content)}`);
    await expect(opening).rejects.toThrow("must have one line of text, in UTF-8");
  });

  test("with a short token is refused by a server, and accepted by a client", async () => {
    const file = tokenFileWith("1234\n");
    await expect(open(`ws://127.0.0.1:0?bind&${file}`)).rejects.toThrow("at least 16");
    const { url } = await open("ws://127.0.0.1:0?bind", { token: "1234" });
    expect(await statusAt(`${url}?${file}`)).toMatchObject({ state: "connected" });
  });
});

test("a wss client connects only if it trusts the certificate", async () => {
  using certificates = makeCertificates();
  const { certFile: cert, keyFile: key } = certificates.addressed;
  const { url } = await open(
    `wss://127.0.0.1:0?bind&${new URLSearchParams({ cert, key }).toString()}`,
  );
  const trusting = `${url}?ca=${encodeURIComponent(certificates.caFile)}`;
  expect(await statusAt(trusting)).toMatchObject({ state: "connected" });
  expect((await statusAt(url)).error?.message).toMatch(/certificate/);
});

test.each([
  ["ws://", "it names no host: ws://HOST:PORT"],
  ["ws:///live", "it names no host: ws://HOST:PORT"],
  ["ws:127.0.0.1:1", "ws://HOST:PORT"],
  ["ws://:1?bind", "it names no host: ws://HOST:PORT"],
  ["wss://127.0.0.1:99999", "its port is 99999"],
  ["ws://::1:1", "an IPv6 address needs brackets: ws://[::1]:PORT"],
  ["ws://127.0.0.1:1&bind", "ws://127.0.0.1:1?bind"],
  ["ws://127.0.0.1:1/live&bind", "? begins its parameters"],
  ["ws://127.0.0.1:1#top", "it has a fragment"],
  ["ws://*:1", "add ?bind"],
  ["ws://127.0.0.1:1?bind=yes", "its bind is yes"],
  ["ws://127.0.0.1:1?origins=http://localhost", "its parameter origins is unknown"],
  ["ws://127.0.0.1:1?tokenFile=", "its tokenFile names no file"],
  ["ws://127.0.0.1:1?ca=ca.pem", "begins with wss://"],
  ["wss://127.0.0.1:0?bind", "&cert=FILE&key=FILE"],
  ["wss://127.0.0.1:0?bind&cert=cert.pem", "&cert=FILE&key=FILE"],
  [`ws://127.0.0.1:1?token=${token}`, "?tokenFile=FILE"],
  [`ws://127.0.0.1:1&token=${token}`, "?tokenFile=FILE"],
  [`ws://127.0.0.1:1?access_token=${token}`, "?tokenFile=FILE"],
  [`ws://me:${token}@127.0.0.1:1`, "?tokenFile=FILE"],
])("%s is rejected: %s", async (url, hint) => {
  const error = await open(url).catch((cause: Error) => cause);
  expect(error).toBeInstanceOf(UsageError);
  const { message, details } = error as UsageError;
  expect(message).toContain(hint);
  expect(message + JSON.stringify(details)).not.toMatch(new RegExp(`\\+tcp|x:|${token}`));
});

test.each([
  ["ws://*:8080/live?bind&origins=http://a&tokenFile=t", "ws://127.0.0.1:8080/live?tokenFile=t"],
  ["wss://[::]?bind&cert=c&key=k", "wss://[::1]"],
  ["ws://127.0.0.1:8080", undefined],
  ["ws://127.0.0.1:8080?bind=false", undefined],
])("an observer reaches the server of %s at %s", (url, expected) => {
  expect(webSocketUrls.listenerOf?.(url)?.url).toBe(expected);
});
