/** Publishes the alerts that the rule derives from the temperatures. */
import { alertFor, type TankAlert } from "../alert-rule.ts";
import { join } from "../program.ts";
import { Alert, type Tank, Temperature } from "../types.ts";

const plexus = await join("alerts");
const lastAlerts = new Map<Tank, TankAlert>();

plexus.react(Temperature, async (reading) => {
  const alert = alertFor(reading, lastAlerts.get(reading.tank));
  if (alert === undefined) return;
  lastAlerts.set(alert.tank, alert);
  await plexus.transmit(Alert, alert);
});
