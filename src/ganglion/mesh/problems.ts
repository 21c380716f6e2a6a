/** The incidents about the membership of a mesh. */

import type { Incident } from "../../core/incident.ts";
import { formatAddress } from "../../io/address.ts";
import { isLoopback, meshPorts } from "../../protocol/mesh/addresses.ts";
import { beaconPort, type KeyMismatch } from "../../protocol/mesh/beacon.ts";
import { peersMax } from "../../protocol/mesh/gossip.ts";
import type { MeshProblem } from "../../protocol/mesh/membership.ts";
import { TransportError } from "../../util/errors.ts";

const mismatches: Readonly<Record<KeyMismatch, string>> = {
  "has-key": "has a key, and this program has none",
  "no-key": "has no key, and this program has one",
  "other-key": "has another key",
};

const tcpPorts = `TCP ports ${meshPorts.first} to ${meshPorts.last}`;

function lastError(why: string | undefined): string {
  return why === undefined ? "" : `; the last error: ${why}`;
}

/** The member that has the problem. */
interface Member {
  /** As its peers would name it. */
  readonly name: string;
  /** True if it reaches other machines without a key. */
  readonly isOpen: boolean;
  /** Why it stays on its machine, if its user has not chosen that. */
  readonly confinement: string | undefined;
}

export function incidentOf(problem: MeshProblem, { name, isOpen, confinement }: Member): Incident {
  const failure = (message: string): Incident => {
    return {
      kind: "connection-failed",
      code: "cannot-connect",
      message,
      cause: new TransportError(message),
    };
  };
  switch (problem.code) {
    case "key": {
      const { host, mismatch } = problem;
      const where = isLoopback(host) ? "on this machine" : `at ${host}`;
      const message = `a program of this mesh ${where} ${mismatches[mismatch]}, so they exchange nothing; give both the same key file, by PLEXO_KEY or ?key=FILE`;
      return { kind: "peer-refused", code: "key-mismatch", remote: host, message };
    }
    case "unreachable": {
      const at = problem.at.map(formatAddress).join(" or ");
      const other = `${problem.id}${at && ` at ${at}`}`;
      const needs = isOpen ? "both need ?open, and one" : "one";
      const remedy =
        confinement ?? `${needs} of them must accept connections from the other on ${tcpPorts}`;
      const message = `the mesh members ${name} and ${other} cannot reach each other, so they exchange nothing; ${remedy}${lastError(problem.why)}`;
      return { ...failure(message), remote: at || problem.id };
    }
    case "refused": {
      const remote = formatAddress(problem.at);
      const message = `${remote} is not contacted: ${confinement ?? problem.why}`;
      return { kind: "peer-refused", code: "address-refused", remote, message };
    }
    case "seed": {
      const { host, port } = problem.seed;
      const isNamed =
        problem.host !== undefined && problem.host !== host && !isLoopback(problem.host);
      const seed = isNamed ? `${host} at ${problem.host}` : host;
      const needs =
        port === undefined ? `UDP port ${beaconPort} and ${tcpPorts}` : `TCP port ${port}`;
      const remedy = `check its name, that a program of this mesh runs there, and that its firewall admits ${needs}`;
      return {
        ...failure(
          `the seed ${seed} does not answer, and is retried; ${remedy}${lastError(problem.why)}`,
        ),
        remote: host,
      };
    }
    case "beacons": {
      const { host, why } = problem;
      const message = `cannot send beacons to UDP port ${beaconPort} of ${host}, so members on that subnet may not be found: ${why}`;
      return { ...failure(message), remote: host };
    }
    case "public": {
      const message = `a mesh without a key uses only private addresses, unlike ${problem.hosts.join(" and ")}, so it stays on this machine; give all members the same key file, by PLEXO_KEY or ?key=FILE`;
      return { kind: "loopback-only", code: "public-address", message };
    }
    case "full":
      return {
        kind: "peer-refused",
        code: "mesh-full",
        message: `a mesh has at most ${peersMax} peers, and more have appeared`,
      };
  }
}
