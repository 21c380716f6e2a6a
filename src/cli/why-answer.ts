/** Answer: whether the peer of a connection is stopped, or a firewall blocks it. */
import { connect } from "node:net";
import type { Finding } from "plexo/network";

/** A connection on a local network is there much sooner. */
const connectMs = 500;

/**
 * What silence means.
 * @param missingCount How many of the programs there have not answered; undefined if that is not
 *   known yet.
 * @param nodeCount How many have.
 */
export async function checkAnswer(
  urls: readonly string[],
  missingCount: number | undefined,
  nodeCount: number,
): Promise<readonly Finding[]> {
  if (missingCount !== undefined && missingCount > 0) {
    const who = missingCount === 1 ? "A program is" : `${missingCount} programs are`;
    return [stillFinding(`${who} there and does not answer`, "it was heard a moment ago")];
  }
  if (missingCount !== undefined) return [];
  if (nodeCount > 0) {
    const finding = stillFinding("Not all programs there have answered", "some have, within 3 s");
    return [{ ...finding, state: "unseen" }];
  }
  const addresses = urls.flatMap(addressesOf);
  const results = await Promise.all(addresses.map(findingAt));
  return results.flat();
}

async function findingAt({ host, port }: Address): Promise<readonly Finding[]> {
  const place = `${host}:${port}`;
  const answer = await answerOf({ host, port });
  // The ganglion has reported it.
  if (answer === "refused") return [];
  if (answer === "accepted") {
    return [
      stillFinding(`The program at ${place} does not answer`, "it was connected, and said nothing"),
    ];
  }
  return [
    {
      cause: "connection",
      state: "wrong",
      text: `Nothing comes back from ${place}`,
      evidence: `no connection after ${connectMs} ms, and no refusal either`,
      remedy:
        "a firewall drops it, or the machine is off: run plexo doctor there, and allow the port",
    },
  ];
}

function stillFinding(text: string, evidence: string): Finding {
  const remedy = "check whether it is stopped (Ctrl-Z, a debugger), or busy in an endless loop";
  return { cause: "no-answer", state: "wrong", text, evidence, remedy };
}

interface Address {
  readonly host: string;
  readonly port: number;
}

/** The addresses to which a URL connects over TCP. */
function addressesOf(url: string): readonly Address[] {
  const [, scheme, place = "", query = ""] = /^(pair|pubsub):\/\/([^?]*)\??(.*)$/i.exec(url) ?? [];
  if (scheme === undefined || /(?:^|&)bind\b/.test(query)) return [];
  const peers = /(?:^|&)peers=([^&]*)/.exec(query)?.[1]?.split(",") ?? [];
  return (scheme.toLowerCase() === "pair" ? [place] : peers).flatMap((each) => {
    const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(decodeURIComponent(each)) ?? [];
    return host === undefined ? [] : { host, port: Number(port) };
  });
}

type Answer = "accepted" | "refused" | "silent";

function answerOf(address: Address): Promise<Answer> {
  return new Promise((resolve) => {
    const socket = connect(address);
    const settle = (result: Answer): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    const timer = setTimeout(settle, connectMs, "silent");
    socket.once("connect", () => settle("accepted"));
    socket.once("error", () => settle("refused"));
  });
}
