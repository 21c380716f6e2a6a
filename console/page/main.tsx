// oxlint-disable-next-line import/no-unassigned-import -- It must run before uPlot loads.
import "./language/repair.ts";
import { render } from "preact";
import { App } from "./app.tsx";
import { startPolling } from "./client.ts";
import { watchNetwork } from "./network.ts";
import { runPlayback } from "./playback.ts";
import { chooseAutomatically } from "./selection.ts";
import { applyTheme } from "./theme.ts";
import { restoreToken } from "./token.ts";
import { mirrorViewInUrl } from "./view.ts";

applyTheme();
restoreToken();
mirrorViewInUrl();
watchNetwork();
chooseAutomatically();
runPlayback();
startPolling();
render(<App />, document.body.appendChild(document.createElement("div")));
