/** Runs programs that exit without `close`. */
import { execFile } from "node:child_process";
import process from "node:process";
import { Plexus } from "plexo";
import { expect } from "vitest";

export const exitWarning =
  "plexo: the process exited with unsent messages of dev.Last.json; await close() before it exits\n";

/** @returns The standard error of a program that runs `body` and exits. */
export async function stderrAtExit(body: string): Promise<string> {
  const program = `import { Neuron, Plexus } from "plexo";
    import { jsonCodec } from "plexo/json";
    const [First, Last] = ["First", "Last"].map((name) => new Neuron(name, "dev", jsonCodec()));
    ${body};
    process.exit(7);`;
  const args = ["--expose-gc", "--input-type=module", "--eval", program];
  const { code, stderr } = await new Promise<{ code: unknown; stderr: string }>((resolve) => {
    execFile(process.execPath, args, { timeout: 60_000 }, (error, _, text) =>
      resolve({ code: error?.code, stderr: text }),
    );
  });
  expect({ code, stderr }).toEqual({ code: 7, stderr });
  return stderr;
}

/** Expects that the line names the topic of a final burst, and not one that was flushed. */
export async function expectExitWarning(
  receiverUrl: string,
  senderUrl = receiverUrl,
): Promise<void> {
  await using receiver = await Plexus.open(receiverUrl);
  for (const name of ["First", "Last"]) receiver.reactRaw(`dev.${name}.json`, () => {});
  const stderr = await stderrAtExit(`
    const plexus = await Plexus.open(${JSON.stringify(senderUrl)});
    plexus.on("incident", () => {});
    await Promise.all([plexus.ready(First), plexus.ready(Last)]);
    await plexus.transmit(First, 0);
    await plexus.flush();
    // An awaited \`transmit\` may let the sockets run, so that nothing is left to report.
    for (let count = 0; count < 10; count++) void plexus.transmit(Last, count)`);
  expect(stderr).toBe(exitWarning);
}
