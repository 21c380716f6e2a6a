/** Finds nats-server, or gets Debian's if possible, once for all tests that need one. */
import type { TestProject } from "vitest/node";
import { setUpNatsServer } from "../../support/set-up/nats-server.ts";

declare module "vitest" {
  interface ProvidedContext {
    readonly natsServer: string;
  }
}

export default async function setUp({ provide }: TestProject): Promise<void> {
  const { file, version } = await setUpNatsServer();
  console.log(`nats-server ${version}: ${file}`);
  provide("natsServer", file);
}
