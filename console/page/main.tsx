import { startPolling } from "./client.ts";
import { watchNetwork } from "./network.ts";
import { mirrorViewInUrl } from "./view.ts";

mirrorViewInUrl();
watchNetwork();
startPolling();
