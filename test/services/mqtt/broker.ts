/** A real mosquitto for one test. */
import { onTestFinished } from "vitest";
import { Mosquitto, type MosquittoOptions } from "../../support/mosquitto.ts";
import { type MosquittoProgram, setUpMosquitto } from "../../support/set-up/mosquitto.ts";

let program: Promise<MosquittoProgram> | undefined;

/** Starts a broker that ends with the test. */
export async function startMosquitto(options: MosquittoOptions = {}): Promise<Mosquitto> {
  program ??= setUpMosquitto();
  const broker = await Mosquitto.start(await program, options);
  onTestFinished(() => broker[Symbol.asyncDispose]());
  return broker;
}
