/** Which hosts a mesh and multicast reach: without a key, with one, and with `?open`. Needs Linux and root. */
import { describe, expect, type TestContext, test } from "vitest";
import { Hosts, type Program, topic } from "./hosts.ts";
import { countPackets, noPackets } from "./packets.ts";

const transports = [
  { url: "mesh://", className: "MeshGanglion" },
  { url: "multicast://", className: "MulticastGanglion" },
];

/** Two seconds of a greeter, which is longer than the discovery of a mesh. */
const longCount = 8;

/** On an overloaded machine, programs rightly report other incidents, such as silent peers. */
const reachWarning = /\bkey\b|\?open|this machine|any host/;

/** The sender of each message that a greeter or `plexo echo` has printed. */
function receivedBy({ stdout }: Program): string[] {
  const lines = stdout.split("\n").slice(0, -1);
  return lines.map((line) => JSON.parse(line)).map((each) => each.value ?? each);
}

function sendersOf(program: Program): string[] {
  return [...new Set(receivedBy(program))].filter((name) => name !== program.name).sort();
}

/** Resolves when each receiver has messages of exactly these senders. */
async function expectSenders(receivers: readonly Program[], names: readonly string[]) {
  for (const receiver of receivers) {
    const others = names.filter((name) => name !== receiver.name).sort();
    await expect.poll(() => sendersOf(receiver), { message: receiver.name }).toEqual(others);
  }
}

/** Resolves when many further messages have arrived, so that a wrong one has had its time too. */
async function receivesMore(receiver: Program, sender: Program): Promise<void> {
  const count = () => receivedBy(receiver).filter((name) => name === sender.name).length;
  await expect.poll(count, { message: receiver.name }).toBeGreaterThan(count() + longCount);
}

/** Starts a program for each way in, on the host `home`. */
async function startWays(
  context: TestContext,
  hosts: Hosts,
  { url, constructs, env }: { url: string; constructs: string[]; env?: Record<string, string> },
) {
  // That is the command's default.
  const via = url === "mesh://" ? [] : ["--via", url];
  const serve = hosts.command("home", ["serve", url, "--token-file", "token"], env);
  await expect.poll(() => serve.stdout + serve.stderr).toContain("http://");
  const client = hosts.greeter("home", "client", ["ws://127.0.0.1:5590"]);
  // The server loads modules for its first client, and would meanwhile miss handshakes on a busy machine.
  await expect.poll(() => receivedBy(client)).toContain("client");
  const send = hosts.command("home", ["send", topic, "--wait", "0", ...via], env);
  const timer = setInterval(() => send.writeLine('"send"'), 250);
  context.onTestFinished(() => clearInterval(timer));
  const library = [
    hosts.greeter("home", "url", [url], env),
    hosts.greeter("home", "constructor", constructs, env),
    await hosts.pythonGreeter("home", url, env),
  ];
  const echo = hosts.command("home", ["echo", topic, ...via], env);
  return {
    library,
    receivers: [...library, echo, client],
    senders: [...library, send, client].map(({ name }) => name),
    // The client first, because it would wait for its server.
    all: [client, ...library, echo, send, serve],
  };
}

/** Starts two programs that use the LAN. @returns The one that has received the other's messages. */
async function startBusyLan(hosts: Hosts, url: string): Promise<Program> {
  const talker = hosts.greeter("stranger", "talker", [url]);
  const listener = hosts.greeter("neighbour", "listener", [url]);
  await receivesMore(listener, talker);
  return listener;
}

/** The listening sockets of `home` that are bound neither to loopback nor to a multicast group. */
async function exposedSocketsOf({ site }: Hosts): Promise<string[]> {
  const listed = await site.sh("home", "ss --no-header --numeric --listening --tcp --udp");
  const addresses = listed
    .trim()
    .split("\n")
    .map((line) => line.split(/\s+/)[4]);
  return addresses.filter((address) => !/^(?:127\.0\.0\.1|239\.[\d.]+):/.test(address));
}

describe.for(transports)("$url", ({ url, className }) => {
  test("without a key, local programs meet, and no packet leaves their host", async (context) => {
    const hosts = await Hosts.open(context);
    const packets = await countPackets(hosts.site.lan);
    const ways = await startWays(context, hosts, { url, constructs: [className] });
    await expectSenders(ways.receivers, ways.senders);
    const listener = await startBusyLan(hosts, `${url}?open`);

    expect(await packets()).toEqual(noPackets);
    expect(sendersOf(listener)).toEqual(["talker"]);
    await expectSenders(ways.receivers, ways.senders);
    for (const { name, stderr } of ways.library)
      expect(stderr, `the output of ${name}`).not.toMatch(reachWarning);
    expect(await exposedSocketsOf(hosts)).toEqual([]);
    for (const program of ways.all) await program.stop();
    expect(await packets(), "after the programs have closed").toEqual(noPackets);
  });

  test("without a key, the commands that search send no packet", async (context) => {
    const hosts = await Hosts.open(context);
    const packets = await countPackets(hosts.site.lan);
    const via = url === "mesh://" ? [] : ["--via", url];
    const commands = [["ls"], ["why", topic], ["ask", topic, "1", "--timeout", "2s"]] as const;
    const programs = commands.map((args) => hosts.command("home", [...args, ...via]));
    programs.push(hosts.command("home", ["doctor"]));
    await Promise.all(programs.map(({ ended }) => ended));
    expect(await packets()).toEqual(noPackets);
    for (const { name, stdout, stderr } of programs) {
      expect(stdout + stderr, `the output of ${name}`).toContain("?open");
      expect(stdout + stderr, `the output of ${name}`).toMatch(/\bkey\b|PLEXO_KEY/);
    }
  });

  test("a program with `?open` lets no other host into a program beside it", async (context) => {
    const hosts = await Hosts.open(context);
    // As behind a router, so that no subnet of `home` reveals where its packets come from.
    await hosts.site.sh(
      "stranger",
      "ip -4 address flush eth0; ip address add 192.168.9.9/24 dev eth0; ip route add default dev eth0",
    );
    const local = hosts.greeter("home", "local", [url]);
    const friend = hosts.greeter("home", "friend", [url]);
    const open = hosts.greeter("home", "open", [`${url}?open`]);
    const seed = url === "mesh://" ? `&peers=${hosts.site.lan.host("home").address}` : "";
    const others = (["neighbour", "stranger"] as const).map((host) =>
      hosts.greeter(host, host, [`${url}?open${seed}`]),
    );
    await receivesMore(local, friend);
    await Promise.all(
      others.flatMap((each) => [receivesMore(open, each), receivesMore(each, open)]),
    );

    expect(sendersOf(local).filter((name) => name !== "open")).toEqual(["friend"]);
    for (const other of others) expect(sendersOf(other), `at ${other.name}`).not.toContain("local");
  });

  test("with `?open`, each way in finds the LAN without an address", async (context) => {
    const hosts = await Hosts.open(context);
    const packets = await countPackets(hosts.site.lan);
    const constructs = [className, "open"];
    const ways = await startWays(context, hosts, { url: `${url}?open`, constructs });
    const neighbour = hosts.greeter("neighbour", "neighbour", [`${url}?open`]);
    const stranger = hosts.greeter("stranger", "stranger", [url]);
    await expectSenders([...ways.receivers, neighbour], [...ways.senders, "neighbour"]);
    await receivesMore(stranger, stranger);

    expect(sendersOf(stranger)).toEqual([]);
    expect(neighbour.stderr).not.toMatch(reachWarning);
    expect((await packets())[url === "mesh://" ? "ARP" : "IGMP"]).toBeGreaterThan(0);
    expect((await packets()).UDP).toBeGreaterThan(0);
  });

  test("with a key, each way in finds the LAN, and a host without it gets nothing", async (context) => {
    const hosts = await Hosts.open(context);
    const key = hosts.site.makeKey();
    const stranger = hosts.greeter("stranger", "stranger", [`${url}?open`]);
    const env = { PLEXO_KEY: key };
    const ways = await startWays(context, hosts, { url, constructs: [className], env });
    const neighbours = [
      hosts.greeter("neighbour", "key", [`${url}?key=${key}`]),
      hosts.greeter("neighbour", "open beside a key", [`${url}?open`], env),
    ];
    const receivers = [...ways.receivers, ...neighbours];
    const senders = [...ways.senders, ...neighbours.map(({ name }) => name)];
    await expectSenders(receivers, senders);
    await receivesMore(stranger, stranger);

    expect(sendersOf(stranger)).toEqual([]);
    await expectSenders(receivers, senders);
  });
});

test("a mesh without a key refuses a connection from the LAN", async (context) => {
  const hosts = await Hosts.open(context);
  const local = ["local", "friend"].map((name) => hosts.greeter("home", name, ["mesh://"]));
  await expectSenders(local, ["local", "friend"]);
  const { address } = hosts.site.lan.host("home");
  const packets = await countPackets(hosts.site.lan);
  const url = `mesh://?open&peers=${address},${address}:5600`;
  const stranger = hosts.greeter("stranger", "stranger", [url]);
  // The resets of the kernel show that the stranger has dialled.
  await expect.poll(async () => (await packets()).TCP).toBeGreaterThan(0);
  await expect.poll(() => stranger.stderr).toMatch(/the seed \S+ does not answer/);

  expect((await packets()).UDP).toBe(0);
  expect(sendersOf(stranger)).toEqual([]);
  await expectSenders(local, ["local", "friend"]);
});
