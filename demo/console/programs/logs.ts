/** Prints the readings of the cellar and the brewhouse. */
import { join } from "../program.ts";
import * as types from "../types.ts";

const plexus = await join("logs");
const print = (value: object): void => console.log(JSON.stringify(value));

plexus.react(types.Temperature, print);
plexus.react(types.Gravity, print);
plexus.react(types.Pressure, print);
plexus.react(types.Humidity, print);
plexus.react(types.Flow, print);
plexus.react(types.Kettle, print);
plexus.react(types.MashStep, print);
plexus.react(types.PumpSpeed, print);
