/** Fetches mosquitto if necessary, before several workers would do so at once. */
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";

export default async function setUp(): Promise<void> {
  const { file, version } = await setUpMosquitto();
  console.log(`mosquitto ${version}: ${file}`);
}
