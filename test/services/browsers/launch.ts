/** Starts a headless browser with a new profile. The benchmarks use this too, so it knows no test runner. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import puppeteer, { type Browser } from "puppeteer-core";
import { endWithUs } from "../../support/end-with-us.ts";
import { type BrowserName, setUpBrowser } from "../../support/set-up/browsers.ts";
import { runs } from "../../support/set-up/process.ts";

export interface RunningBrowser {
  readonly browser: Browser;
  /** Ends all of the browser's processes, and removes its profile. */
  readonly close: () => Promise<void>;
}

/** Puppeteer's watching of the network would triple the cost of each WebSocket frame. */
const connection = { networkEnabled: false, defaultViewport: null, protocolTimeout: 120_000 };

/** With these, Chromium starts two more processes for each window, which take longer than a test's page. */
const unusedFeatures = [
  "InitialWebUI",
  "PreloadTopChromeWebUI",
  "SpareRendererForSitePerProcess",
  "WebUIOmniboxAimPopup",
  "WebUIOmniboxFullPopup",
  "WebUIOmniboxPopup",
  "WebUIReloadButton",
];

/** @param flags More arguments for the browser's command line. */
export async function launch(
  name: BrowserName,
  flags: readonly string[] = [],
): Promise<RunningBrowser> {
  const file = await setUpBrowser(name);
  const profile = await mkdtemp(join(tmpdir(), `plexo-${name}-`));
  let child: ChildProcess | undefined;
  const close = async () => {
    if (child !== undefined) await killGroup(child);
    await rm(profile, { recursive: true, force: true, maxRetries: 10 });
  };
  try {
    if (name === "firefox") {
      const browser = await launchFirefox(file, profile, flags);
      child = browser.process() ?? undefined;
      if (child !== undefined) endWithUs(child);
      return { browser, close };
    }
    child = await spawnChromium(file, profile, flags);
    endWithUs(child);
    const browserWSEndpoint = await debuggingUrl(child);
    return { browser: await puppeteer.connect({ ...connection, browserWSEndpoint }), close };
  } catch (error) {
    await close();
    throw error;
  }
}

function launchFirefox(file: string, profile: string, flags: readonly string[]): Promise<Browser> {
  return puppeteer.launch({
    ...connection,
    browser: "firefox",
    executablePath: file,
    userDataDir: profile,
    args: [...flags],
    timeout: 120_000,
    extraPrefsFirefox: {
      // Only loopback is reachable.
      "network.dns.disabled": true,
      "network.proxy.type": 0,
      // One process for all pages starts much sooner than one for each.
      "fission.autostart": false,
      "dom.ipc.processCount": 1,
      "dom.ipc.processPrelaunch.enabled": false,
    },
  });
}

/** Not by Puppeteer, whose flags switch off the throttling of hidden tabs. */
async function spawnChromium(
  file: string,
  profile: string,
  flags: readonly string[],
): Promise<ChildProcess> {
  const args = [
    "--headless",
    "--remote-debugging-port=0",
    `--user-data-dir=${profile}`,
    "--window-size=1280,800",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-extensions",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--password-store=basic",
    // Only loopback is reachable.
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
    ...(process.getuid?.() === 0 ? ["--no-sandbox"] : []),
    // Each window costs CPU time, so only the tests open one.
    "--no-startup-window",
    `--disable-features=${unusedFeatures.join()}`,
    ...flags,
  ];
  // Its temporary files go into the profile, since a killed browser does not remove them.
  const env = { ...process.env, TMPDIR: profile };
  const options: SpawnOptions = { env, stdio: ["ignore", "ignore", "pipe"], detached: true };
  // As root, Chromium raises its own priority, and takes CPU time from tests that depend on real time.
  const withoutPriority = ["--bounding-set=-sys_nice", "--inh-caps=-sys_nice"];
  return (await runs("setpriv", [...withoutPriority, "true"]))
    ? spawn("setpriv", [...withoutPriority, file, ...args], options)
    : spawn(file, args, options);
}

function debuggingUrl(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let output = "";
    child.stderr?.on("data", (chunk) => {
      output = `${output}${chunk}`.slice(-10_000);
      const url = /DevTools listening on (\S+)\s/.exec(output)?.[1];
      if (url !== undefined) resolve(url);
    });
    child.once("error", reject);
    child.once("exit", () => reject(new Error(`Chromium ended at its start: ${output}`)));
  });
}

/** Both browsers lead a process group of their own. */
async function killGroup(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  process.kill(process.platform === "win32" ? child.pid : -child.pid, "SIGKILL");
  await ended;
}
