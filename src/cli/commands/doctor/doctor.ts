/** `plexo doctor`: checks this machine for problems that would keep plexo from working. */
import process from "node:process";
import { onOneLine } from "../../../util/text/one-line.ts";
import { multicastHints, otherMeshHints } from "../../connect/program-search.ts";
import { LineOutput } from "../../output/line-output.ts";
import { Screen } from "../../output/screen.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { type DoctorOptions, multicastPortDefault } from "./command.ts";
import type { Finding } from "./finding.ts";
import { firewallFindings } from "./firewall.ts";
import { examineKey, examineMeshPorts } from "./mesh-checks.ts";
import {
  examineInterface,
  examineLoopback,
  findInterface,
  untestedFinding,
} from "./multicast-checks.ts";
import { examinePort } from "./port-check.ts";
import { reportOf } from "./report.ts";
import {
  countFiles,
  examineBuffer,
  examineClock,
  examineNode,
  judgeFiles,
} from "./system-checks.ts";

/** The most files that the checks themselves have open at once. */
const checkFilesMax = 40;

/** The default ports of pub/sub and pairs. */
const usualPorts = [5570, 5580];

/**
 * Prints the findings: text on a terminal, otherwise one JSON object per line.
 * @returns 1 if something is wrong.
 * @throws {UsageError} if there is no such interface.
 * @throws {TransportError} if standard output cannot be written.
 */
export async function doctor(options: DoctorOptions, shell: Shell): Promise<number> {
  const findings = await examine(options);
  const output = new LineOutput(shell.stdout);
  if (options.json === true || shell.stdout.isTTY !== true) {
    for (const finding of findings) void output.write(onOneLine(JSON.stringify(finding)));
  } else {
    void output.write(reportOf(findings, new Screen(shell)));
  }
  await output.finish();
  for (const hint of await localProgramHints(options, findings)) report(shell, hint);
  return findings.some(({ state }) => state === "wrong") ? exitCodes.failed : exitCodes.done;
}

async function examine(options: DoctorOptions): Promise<readonly Finding[]> {
  const { interface: given, port: wanted, multicastPort: port } = options;
  const isNamed = given !== undefined;
  const node = examineNode(process.versions.node);
  const machine = [node, examineClock(Date.now(), process.versions["tz"])];
  // The network checks run plexo itself.
  if (node.state === "wrong")
    return [...machine, skippedFinding("this Node may be unable to run that check")];
  // Count the open files first, before the checks open any.
  const files = await countFiles();
  machine.push(judgeFiles(files));
  if (files.limit - files.count < checkFilesMax) {
    return [...machine, skippedFinding("that needs more open files than are allowed here")];
  }
  const networkInterface = await findInterface({ interface: given, port });
  const isWanted = wanted !== undefined;
  const tcp = (wanted ?? usualPorts).map((number) => ({ number, isWanted }));
  const known = [...machine, ...examineInterface(networkInterface, isNamed)];
  if (networkInterface !== undefined && !networkInterface.internal)
    known.push(untestedFinding(networkInterface, isNamed));
  const found = await Promise.all([
    ...(networkInterface === undefined ? [] : [examineLoopback({ interface: given, port })]),
    ...tcp.map(examinePort),
    examineBuffer(),
  ]);
  // After the others, to stay within `checkFilesMax`.
  const mesh = networkInterface === undefined ? [] : [await examineMeshPorts()];
  const firewall = firewallFindings({ multicastPort: port, tcpPorts: wanted ?? [] });
  return [...known, ...found, ...mesh, ...firewall, await examineKey()];
}

/** Points to the programs on this machine that the default transport misses. Sends only on loopback. */
async function localProgramHints(
  { interface: given, multicastPort }: DoctorOptions,
  findings: readonly Finding[],
): Promise<readonly string[]> {
  const isDefault = given === undefined && multicastPort === multicastPortDefault;
  const hasCheckedNetwork = findings.some(({ check }) => check === "multicast");
  if (!isDefault || !hasCheckedNetwork) return [];
  const args = ["ls"];
  const hints = await Promise.all([
    otherMeshHints({ ganglia: [], urls: ["mesh://?interface=127.0.0.1"], args }),
    multicastHints("multicast://?interface=127.0.0.1", args),
  ]);
  return hints.flat();
}

function skippedFinding(why: string): Finding {
  return {
    check: "network",
    state: "unseen",
    text: "The network and the ports of this machine",
    evidence: why,
    remedy: "fix that, and run plexo doctor again",
  };
}
