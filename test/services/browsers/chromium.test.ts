/** Pages as peers in Chromium. Each browser has a file, so that both run at the same time. */
import { useBrowser } from "./harness.ts";
import { accessTests } from "./peers/access.ts";
import { buildTests } from "./peers/builds.ts";
import { outageTests } from "./peers/outages.ts";
import { trafficTests } from "./peers/traffic.ts";

const browser = useBrowser("chromium");

buildTests(browser);
trafficTests(browser);
outageTests(browser);
accessTests(browser);
