/** One `plexo serve` for all scenes, and behind it the program that subscribes and answers. */
import { resolve } from "node:path";
import { Plexus, type Question } from "plexo";
import { MeshGanglion } from "plexo/mesh";
import { vi } from "vitest";
import { RunningCommand } from "../../../support/cli/command.ts";
import { consoleAt, type RunningConsole } from "../../../support/console/running-console.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { ownMesh } from "../../../support/mesh-world.ts";
import { Disk } from "../disk.ts";
import type { DriverOptions } from "../driver.ts";
import type { Reading, Type } from "../types.ts";
import { familiesOf } from "./formats.js";

/** The types of one format. */
export interface Family {
  readonly source: "declared" | "announced";
  readonly format: string;
  /** Whether its schemas have limits, patterns and refinements. */
  readonly hasRules: boolean;
  /** The members that a program must add to each value. */
  readonly marks: object;
  readonly Sample: Type;
  readonly Setting: Type;
  /** Accepts the invalid values, like a page from before the last deploy. */
  readonly OutdatedSetting: Type;
  readonly Cool: Question<Reading, Reading, { left: number }>;
}

export const families: readonly Family[] = [...familiesOf("declared"), ...familiesOf("announced")];

/** The values for which the responder throws. */
export const failing = { typed: -1, unexpected: -2 } as const;

export interface Site {
  readonly plexus: Plexus;
  readonly server: RunningConsole;
  readonly meshUrl: string;
  /** Has the server's store. */
  readonly disk: Disk;
  /** Has the stores of programs. */
  readonly ownDisk: Disk;
  /** The messages and requests that have reached a handler. */
  readonly handled: Reading[];
  readonly defer: DriverOptions["defer"];
}

export async function openSite(defer: Site["defer"]): Promise<Site> {
  const [disk, ownDisk] = [new Disk(), new Disk()];
  defer(() => disk.remove());
  defer(() => ownDisk.remove());
  const options = { ...ownMesh(), discovery: false };
  const mesh = new MeshGanglion(options);
  const plexus = new Plexus({ name: "site", ganglia: [mesh], lingerMs: 0 });
  defer(() => plexus.close());
  plexus.on("incident", () => {});
  const handled: Reading[] = [];
  for (const family of families) handle(plexus, family, handled);
  await mesh.opened;

  const meshUrl = `mesh://${options.name}?interface=127.0.0.1&discovery=off&port=0&peers=127.0.0.1:${mesh.port}`;
  const server = await startServer(meshUrl, disk.newFolder(), defer);
  for (const { Sample, Setting, Cool } of families) {
    for (const { name: topic } of [Sample, Setting, Cool.asked]) {
      await vi.waitUntil(async () => {
        const type = await server.call("type", { topic });
        return type?.schema && [...type.receivers, ...type.responders].includes("site");
      }, 60_000);
    }
  }
  return { plexus, server, meshUrl, disk, ownDisk, handled, defer };
}

function handle(plexus: Plexus, family: Family, handled: Reading[]): void {
  const { Sample, Setting, Cool, marks } = family;
  const add = ({ tank, value }: Reading): void => void handled.push({ tank, value });
  plexus.react(Sample, add);
  plexus.react(Setting, add);
  plexus.answer(Cool, (request: Reading) => {
    add(request);
    if (request.value === failing.unexpected) throw new Error("the valve sticks");
    if (request.value === failing.typed)
      throw Cool.error("too little ice", { status: 409, data: { ...marks, left: 2.5 } });
    return { ...request, value: request.value - 1 };
  });
}

async function startServer(
  url: string,
  store: string,
  defer: Site["defer"],
): Promise<RunningConsole> {
  const flags = ["--port", "0", "--store", store, "--types", "test/services/ways/serve/formats.js"];
  const command = new RunningCommand([resolve("dist/cli/main.js"), "serve", url, ...flags], {});
  endWithUs(command.child);
  defer(() => command.child.kill("SIGKILL") && command.exitCode);
  await Promise.race([command.stdout.hasLines(1), command.exitCode]);
  const [printed] = command.stdout.lines;
  if (printed === undefined) throw new Error(`serve has ended: ${String(command.stderr)}`);
  return consoleAt(printed, command);
}
