/** Finds or installs the programs that the selected test files need, before several workers would do so at once. */
import type { TestProject } from "vitest/node";
import { setUpBrowser } from "../set-up/browsers.ts";
import { setUpLibreOffice } from "../set-up/libreoffice.ts";
import { setUpMosquitto } from "../set-up/mosquitto.ts";
import { setUpNatsServer } from "../set-up/nats-server.ts";
import { run } from "../set-up/process.ts";

declare module "vitest" {
  interface ProvidedContext {
    readonly natsServer: string;
  }
}

export default async function installPrograms(project: TestProject): Promise<void> {
  const paths = project.vitest.state.getPaths();
  const isSelected = (folder: string): boolean =>
    paths.some((path) => path.includes(`/test/${project.name}/${folder}`));

  if (isSelected("nats")) {
    const { file, version } = await setUpNatsServer();
    console.log(`nats-server ${version}: ${file}`);
    project.provide("natsServer", file);
  }
  if (isSelected("mqtt")) {
    const { file, version } = await setUpMosquitto();
    console.log(`mosquitto ${version}: ${file}`);
  }
  if (isSelected("spreadsheets")) await setUpLibreOffice();
  if (isSelected("browsers")) {
    for (const name of ["chromium", "firefox"] as const) {
      const file = await setUpBrowser(name);
      console.log(`${(await run(file, ["--version"])).trim()}: ${file}`);
    }
  }
}
