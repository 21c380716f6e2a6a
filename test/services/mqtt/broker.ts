/** A real mosquitto for one test. */
import { connectAsync } from "mqtt";
import { onTestFinished } from "vitest";
import { Mosquitto, type MosquittoOptions } from "../../support/mosquitto.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { type MosquittoProgram, setUpMosquitto } from "../../support/set-up/mosquitto.ts";

let program: Promise<MosquittoProgram> | undefined;

/** Starts a broker that ends with the test. */
export async function startMosquitto(options: MosquittoOptions = {}): Promise<Mosquitto> {
  program ??= setUpMosquitto();
  const broker = await Mosquitto.start(await program, options);
  onTestFinished(() => broker[Symbol.asyncDispose]());
  return broker;
}

/** The broker must run until the test ends; see `paceClock`. */
export async function paceClockBy({ url }: Mosquitto): Promise<void> {
  const client = await connectAsync(url);
  onTestFinished(() => client.endAsync(true));
  paceClock(() => client.unsubscribeAsync("unused"));
}

/** Starts a broker that paces the clock of this process. */
export async function startPacingMosquitto(options?: MosquittoOptions): Promise<Mosquitto> {
  const broker = await startMosquitto(options);
  await paceClockBy(broker);
  return broker;
}
