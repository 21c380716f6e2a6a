/** Simulates a brew every 80 seconds: the mash steps, the pump and the kettle. */
import { every, join, measured } from "../program.ts";
import { Flow, Kettle, MashStep, mashSteps, PumpSpeed } from "../types.ts";

const plexus = await join("brewhouse");
const stepSeconds = 20;

every(1000, async (seconds) => {
  const sinceStart = seconds % (stepSeconds * mashSteps.length);
  const step = mashSteps[Math.floor(sinceStart / stepSeconds)];
  if (step !== undefined) await plexus.transmit(MashStep, { step });
  const load = 0.3 + 0.7 / (1 + Math.exp(12 - sinceStart));
  await plexus.transmit(Flow, { flow: measured(42.6 * load, 1) });
  await plexus.transmit(PumpSpeed, { speed: measured(1450 * load, 0) });
  await plexus.transmit(Kettle, { celsius: measured(99 - 45 * Math.exp(-sinceStart / 25), 1) });
});
