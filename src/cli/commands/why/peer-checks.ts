/** Explains peers that do not reply: a paused program, or a firewall that drops the connection. */
import { connect } from "node:net";
import type { Finding } from "plexo/network";
import { traitsOf } from "../../../plexus/openable.ts";

/** Connecting on a local network takes much less than this. */
const connectMs = 500;

/**
 * Returns findings about the programs that have not replied.
 * @param missingCount How many programs have not replied; undefined if that is not known yet.
 * @param nodeCount How many programs have replied.
 */
export async function checkPeers(
  urls: readonly string[],
  missingCount: number | undefined,
  nodeCount: number,
): Promise<readonly Finding[]> {
  if (missingCount !== undefined && missingCount > 0) {
    const who = missingCount === 1 ? "A program is" : `${missingCount} programs are`;
    return [unresponsiveFinding(`${who} there and does not answer`, "it was active a moment ago")];
  }
  if (missingCount !== undefined) return nodeCount === 0 ? invisibilityFindings(urls) : [];
  if (nodeCount > 0) {
    const finding = unresponsiveFinding(
      "Not all programs there have answered",
      "some have, within 3 s",
    );
    return [{ ...finding, state: "unseen" }];
  }
  const addresses = urls.flatMap(addressesOf);
  const results = await Promise.all(addresses.map(findingAt));
  return results.flat();
}

function invisibilityFindings(urls: readonly string[]): readonly Finding[] {
  const reasons = new Set(urls.flatMap((url) => traitsOf(url).whyNothingSeen ?? []));
  return [...reasons].map((evidence) => ({
    cause: "connection",
    state: "unseen",
    text: "This command is connected, but sees no program, not even the server",
    evidence,
  }));
}

async function findingAt({ host, port }: Address): Promise<readonly Finding[]> {
  const place = `${host}:${port}`;
  const result = await probe({ host, port });
  // The transport has already reported the refusal.
  if (result === "refused") return [];
  if (result === "accepted") {
    return [
      unresponsiveFinding(
        `The program at ${place} does not answer`,
        "it accepted the connection, but sent nothing",
      ),
    ];
  }
  return [
    {
      cause: "connection",
      state: "wrong",
      text: `Nothing comes back from ${place}`,
      evidence: `no connection after ${connectMs} ms, and no refusal either`,
      remedy: `a firewall drops it, or the machine is off: allow incoming TCP to port ${port} there`,
    },
  ];
}

function unresponsiveFinding(text: string, evidence: string): Finding {
  const remedy = "check whether it is stopped (Ctrl-Z, a debugger), or busy in an endless loop";
  return { cause: "no-answer", state: "wrong", text, evidence, remedy };
}

interface Address {
  readonly host: string;
  readonly port: number;
}

/** The addresses to which a URL connects over TCP. */
function addressesOf(url: string): readonly Address[] {
  return (traitsOf(url).tcpPeersOf?.(url) ?? []).flatMap((each) => {
    const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(each) ?? [];
    return host === undefined ? [] : { host, port: Number(port) };
  });
}

type ProbeResult = "accepted" | "refused" | "silent";

function probe(address: Address): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const socket = connect(address);
    const settle = (result: ProbeResult): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    const timer = setTimeout(settle, connectMs, "silent");
    socket.once("connect", () => settle("accepted"));
    socket.once("error", () => settle("refused"));
  });
}
