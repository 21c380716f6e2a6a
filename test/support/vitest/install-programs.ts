/**
 * Finds or installs the programs that the selected test files need. In the workers, installations would
 * collide, count against the timeouts of tests, and take CPU time from tests that depend on real time.
 */
import { rm } from "node:fs/promises";
import process from "node:process";
import type { TestProject } from "vitest/node";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { type BrowserName, setUpBrowser } from "../set-up/browsers.ts";
import { setUpCapnpTool } from "../set-up/capnp-tool.ts";
import { setUpLibreOffice } from "../set-up/libreoffice.ts";
import { setUpMcap } from "../set-up/mcap.ts";
import { setUpMicroPython } from "../set-up/micropython.ts";
import { MissingPeer } from "../set-up/missing-peer.ts";
import { setUpMosquitto } from "../set-up/mosquitto.ts";
import { setUpNatsPy } from "../set-up/nats-py.ts";
import { setUpCurrentNatsServer, setUpNatsServer } from "../set-up/nats-server.ts";
import { setUpOpenApi } from "../set-up/openapi.ts";
import { setUpPackedProject } from "../set-up/packed-project.ts";
import { setUpPaho } from "../set-up/paho.ts";
import { run } from "../set-up/process.ts";
import { setUpAlerting, setUpPrometheus } from "../set-up/prometheus.ts";
import { setUpPythonClient, setUpPythonFormats } from "../set-up/python-client.ts";
import { installShells } from "../set-up/shells.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** The current release, or the system's with `TEST_NATS=system`. */
    readonly natsServer: string;
    readonly systemNatsServer: string;
    /** The folder of a project in which the packed plexo is installed. Tests work on copies. */
    readonly packedProject: string;
  }
}

/** Whether a selected file's path, from the folder of its project, begins with one of these. */
type IsSelected = (...prefixes: readonly string[]) => boolean;

/** Programs for single files, by the prefix of the file. If one is missing, its file fails or skips. */
const tools: Readonly<Record<string, () => Promise<unknown>>> = {
  "brokers/": setUpPythonClient,
  "hosts/": () => Promise.all([setUpNamespaces(), setUpPythonClient()]),
  "mcap/": setUpMcap,
  "mqtt/requests.": setUpPaho,
  "mqtt/routes.": setUpMicroPython,
  "nats/copied-request-headers.": () => Promise.all([setUpNatsPy(), setUpPaho()]),
  "nats/plant.": setUpPythonClient,
  "outages/": setUpNamespaces,
  "outages/brewery.": setUpPythonClient,
  "python-formats/": setUpPythonFormats,
  "quickstart/changed-type.": setUpNamespaces,
  "tools/capnp.": setUpCapnpTool,
  "tools/completion.": installShells,
  "tools/generate-capnp.": setUpCapnpTool,
  "tools/other-languages.": () =>
    Promise.all([setUpOpenApi(), setUpMicroPython(), setUpPythonClient()]),
  "tools/prometheus.": setUpPrometheus,
  "ways/": setUpPythonFormats,
};

/** @returns The teardown. */
export default async function installPrograms(project: TestProject): Promise<() => Promise<void>> {
  const paths = project.vitest.state.getPaths();
  const isSelected: IsSelected = (...prefixes) =>
    prefixes.some((prefix) =>
      paths.some((path) => path.includes(`/test/${project.name}/${prefix}`)),
    );

  await installServices(project, isSelected);
  for (const [prefix, setUp] of Object.entries(tools)) {
    if (!isSelected(prefix)) continue;
    await setUp().catch((error: unknown) => {
      if (!(error instanceof MissingPeer)) throw error;
    });
  }
  if (!isSelected("package/", "browsers/scene.", "raspberry-pi/")) return async () => {};
  const folder = await setUpPackedProject();
  project.provide("packedProject", folder);
  return () => rm(folder, { recursive: true, force: true });
}

/** Programs that a whole folder needs. If one is missing, the run ends. */
async function installServices(project: TestProject, isSelected: IsSelected): Promise<void> {
  if (isSelected("outages/", "quickstart/")) {
    const { file, version } = await setUpNatsServer();
    console.log(`nats-server ${version}: ${file}`);
    project.provide("systemNatsServer", file);
  }
  if (isSelected("nats", "brokers/", "python-formats/", "workers/", "package/service.")) {
    const setUp = process.env["TEST_NATS"] === "system" ? setUpNatsServer : setUpCurrentNatsServer;
    const { file, version } = await setUp();
    console.log(`nats-server ${version}: ${file}`);
    project.provide("natsServer", file);
  }
  if (
    isSelected("mqtt", "brokers/", "outages/", "quickstart/", "browsers/scene.", "package/service.")
  ) {
    const { file, version } = await setUpMosquitto();
    console.log(`mosquitto ${version}: ${file}`);
  }
  if (isSelected("alarms", "raspberry-pi/")) await setUpAlerting();
  if (isSelected("spreadsheets", "outages/second-month")) await setUpLibreOffice();
  if (isSelected("browsers", "raspberry-pi/")) await installBrowser("chromium");
  if (isSelected("browsers/firefox")) await installBrowser("firefox");
}

async function installBrowser(name: BrowserName): Promise<void> {
  const file = await setUpBrowser(name);
  console.log(`${(await run(file, ["--version"])).trim()}: ${file}`);
}
