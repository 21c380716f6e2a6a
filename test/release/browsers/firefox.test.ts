/** Pages as peers in Firefox. The service tests run the same in Chromium. */
import { codecTests } from "../../services/browsers/codecs.ts";
import { useBrowser } from "../../services/browsers/harness.ts";
import { harnessTests } from "../../services/browsers/harness-tests.ts";
import { accessTests } from "../../services/browsers/peers/access.ts";
import { buildTests } from "../../services/browsers/peers/builds.ts";
import { outageTests } from "../../services/browsers/peers/outages.ts";
import { trafficTests } from "../../services/browsers/peers/traffic.ts";

const browser = useBrowser("firefox");

harnessTests(browser, "firefox");
codecTests(browser);
buildTests(browser);
trafficTests(browser);
outageTests(browser);
accessTests(browser);
