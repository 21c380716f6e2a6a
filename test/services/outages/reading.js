import * as z from "zod";

export const celsius = z.number().meta({ unit: "°C" });
export const reading = z.object({ room: z.string(), celsius, number: z.int(), trueMs: z.number() });
