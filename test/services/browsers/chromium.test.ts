/** Pages as peers in Chromium. The release tests run the same in Firefox. */
import { codecTests } from "./codecs.ts";
import { useBrowser } from "./harness.ts";
import { harnessTests } from "./harness-tests.ts";
import { accessTests } from "./peers/access.ts";
import { buildTests } from "./peers/builds.ts";
import { outageTests } from "./peers/outages.ts";
import { trafficTests } from "./peers/traffic.ts";

const browser = useBrowser("chromium");

harnessTests(browser, "chromium");
codecTests(browser);
buildTests(browser);
trafficTests(browser);
outageTests(browser);
accessTests(browser);
