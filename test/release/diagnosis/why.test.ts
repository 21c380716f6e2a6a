// @module-tag long
/**
 * What `plexo why` says of two programs on hosts of their own, which are network namespaces, with a fault in
 * the network between them. Needs Linux and root.
 */
import { setTimeout } from "node:timers/promises";
import type { Finding } from "plexo/network";
import { afterAll, beforeAll, describe, type TestContext, test } from "vitest";
import type { Host } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { BuiltCommand } from "../../support/cli/command.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { multicast, Site } from "./why-site.ts";

const publisher = "pubsub://*:5570";
const options = { concurrent: true, timeout: 180_000 };
const patiently = { timeout: 60_000 };
/** For this long after a message, `why` may rightly report that messages arrive. */
const recentMs = 1_500;
let command: BuiltCommand | undefined;
let missing: MissingPeer | undefined;

beforeAll(async () => {
  try {
    await setUpNamespaces();
    command = new BuiltCommand();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error;
  }
});

afterAll(() => command?.remove());

function openSite(context: TestContext): Promise<Site> {
  if (command === undefined) return context.skip(missing?.message);
  return Site.open(context, command.main);
}

interface Failure {
  readonly plant: (host: Host) => Promise<unknown>;
  /** What `why` reports on that host; for TCP, on the subscriber's. */
  readonly finding: Pick<Finding, "cause" | "state" | "text">;
  /** Matches the evidence of that finding, followed by its remedy. */
  readonly details: RegExp;
  /** Default: multicast. */
  readonly isTcp?: boolean;
}

async function addChain(host: Host, hook: string, policy: string, rule: string): Promise<void> {
  const chain = `chain c { type filter hook ${hook} priority 0; policy ${policy}; ${rule}; }`;
  await host.nft(`table inet f { ${chain}; }`);
}

const inputPolicy: Failure = {
  plant: (host) => addChain(host, "input", "drop", "iifname lo accept"),
  finding: {
    cause: "machine",
    state: "wrong",
    text: "Nothing that is sent to groups on eth0 comes back",
  },
  details: /a firewall blocks it: allow UDP .* port 5560/,
};

const inputRule: Failure = {
  plant: (host) => addChain(host, "input", "accept", "iifname eth0 udp dport 5560 drop"),
  finding: inputPolicy.finding,
  details: inputPolicy.details,
};

const outputPolicy: Failure = {
  plant: (host) => addChain(host, "output", "drop", "oifname lo accept"),
  finding: { cause: "machine", state: "wrong", text: "Multicast does not work on eth0" },
  details: /5560, in the firewall/,
};

const tcpRule: Failure = {
  plant: (host) => addChain(host, "input", "accept", "iifname eth0 tcp dport 5570 drop"),
  finding: { cause: "connection", state: "wrong", text: "Nothing comes back from 10.77.0.1:5570" },
  details: /a firewall drops it.* allow incoming TCP to port 5570 there/,
  isTcp: true,
};

const lostInterface: Failure = {
  plant: (host) => host.ip("link", "set", "eth0", "down"),
  finding: {
    cause: "machine",
    // Programs on one host still reach each other.
    state: "unseen",
    text: "Multicast stays on this machine: it uses lo (127.0.0.1)",
  },
  details: /down or have no address: .*eth0/,
};

/** Repeats `why` until it names the failure. No run may report "ok". */
async function expectNamed(
  { expect }: TestContext,
  { finding, details }: Failure,
  why: () => Promise<readonly Finding[]>,
): Promise<void> {
  const all: Finding[] = [];
  const collect = async (): Promise<readonly Finding[]> => {
    all.push(...(await why()));
    return all;
  };
  await expect.poll(collect, patiently).toContainEqual(expect.objectContaining(finding));
  const named = all.find(({ text }) => text === finding.text);
  expect(`${named?.evidence} ${named?.remedy}`).toMatch(details);
  expect(all.filter(({ state }) => state === "ok")).toEqual([]);
}

describe("after messages have arrived", options, () => {
  test.for([
    ["an input policy of the subscriber's firewall", inputPolicy, "office"],
    ["an input rule of the subscriber's firewall", inputRule, "office"],
    ["an output policy of the subscriber's firewall", outputPolicy, "office"],
    ["an output policy of the sender's firewall", outputPolicy, "cellar"],
    ["a TCP rule of the publisher's firewall", tcpRule, "cellar"],
    ["a lost interface of the subscriber", lostInterface, "office"],
    ["a lost interface of the sender", lostInterface, "cellar"],
  ] as const)("%s is named, and neither host reports ok", async ([, failure, at], context) => {
    const { expect } = context;
    const site = await openSite(context);
    const urls = failure.isTcp
      ? { cellar: publisher, office: `pubsub://?peers=${site.cellar.address}:5570` }
      : { cellar: multicast, office: multicast };
    const whyAt = (name: typeof at) => site.findingsAt(site[name], urls[name]);
    site.startSender(urls.cellar);
    await site.startSubscriber(urls.office);
    await expect
      .poll(() => whyAt(at), patiently)
      .toMatchObject([{ cause: "arrives", state: "ok" }]);

    await failure.plant(site[at]);
    await setTimeout(recentMs);

    const witness = failure.isTcp ? "office" : at;
    const [remote] = await Promise.all([
      whyAt(witness === "cellar" ? "office" : "cellar"),
      expectNamed(context, failure, () => whyAt(witness)),
    ]);
    // The other host cannot see the cause, and reports "unseen" until it misses its peer.
    const states = remote.map(({ state }) => state);
    expect(states).not.toEqual([]);
    expect(states).not.toContain("ok");
  });

  // The longest pause is not known yet, so the next message never becomes overdue.
  test("a lost interface is named after only a few messages", async (context) => {
    const site = await openSite(context);
    site.startSender();
    await site.startSubscriber();
    await lostInterface.plant(site.office);
    await setTimeout(recentMs);
    await expectNamed(context, lostInterface, () => site.findingsAt(site.office));
  });
});

describe("before any message has arrived", options, () => {
  test("without a fault both hosts see the sender", async (context) => {
    const { expect } = context;
    const site = await openSite(context);
    site.startSender();
    for (const host of [site.cellar, site.office]) {
      await expect
        .poll(async () => (await site.findingsAt(host))[0]?.evidence, patiently)
        .toMatch(/^plexo send sends it/);
    }
  });

  test.for([
    ["an input policy of the firewall", inputPolicy, "office"],
    ["an output policy of the firewall", outputPolicy, "office"],
    ["a TCP rule of the publisher's firewall", tcpRule, "cellar"],
    ["a lost interface", lostInterface, "office"],
  ] as const)("%s is named", async ([, failure, at], context) => {
    const site = await openSite(context);
    const url = failure.isTcp ? publisher : multicast;
    site.startSender(url);
    await failure.plant(site[at]);
    const why = failure.isTcp
      ? () => site.findingsAt(site.office, `pubsub://?peers=${site.cellar.address}:5570`)
      : () => site.findingsAt(site[at]);
    await expectNamed(context, failure, why);
  });
});
