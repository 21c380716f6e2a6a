/** The types of `announce`. Only `tsc` checks this file, because vitest removes the types. */
import { expectTypeOf, test } from "vitest";
import type { Neuron } from "../../../src/core/neuron.ts";
import { type Announcement, announce } from "../../../src/devices/home-assistant/index.ts";
import type { Plexus } from "../../../src/plexus/plexus.ts";

interface TankValue {
  readonly tank: string;
  readonly celsius: number;
  readonly mode?: "idle" | "cooling";
  readonly pump: { readonly isOn: boolean };
  readonly history: readonly number[];
}

declare const plexus: Plexus;
declare const Tank: Neuron<TankValue>;
declare const Count: Neuron<number>;
declare const SetPoint: Neuron<{ tank: string; celsius: number }>;
declare const Label: Neuron<{ tank: string; celsius: string }>;

test("fields and commands have the types of their own state", () => {
  const valid = (): Promise<Announcement> =>
    announce(plexus, "mqtt://127.0.0.1", {
      id: "cellar",
      user: "plexo",
      types: [
        {
          state: Tank,
          fields: { celsius: { unit: "°C" }, "pump.isOn": { name: "Pump" }, tank: false },
          commands: {
            celsius: SetPoint,
            mode: (mode, current) => {
              expectTypeOf(mode).toEqualTypeOf<"idle" | "cooling">();
              expectTypeOf(current).toEqualTypeOf<TankValue>();
            },
            "pump.isOn": (isOn) => expectTypeOf(isOn).toEqualTypeOf<boolean>(),
          },
          buttons: { flush: ({ tank }) => expectTypeOf(tank).toEqualTypeOf<string>() },
        },
        { state: Count, fields: { value: { unit: "L" } } },
      ],
    });
  expectTypeOf(valid).toBeFunction();
});

test("a wrong field or command does not compile", () => {
  const url = "mqtt://127.0.0.1";
  const id = "cellar";
  const invalid = (): readonly Promise<Announcement>[] => [
    // @ts-expect-error -- misspelt
    announce(plexus, url, { id, types: [{ state: Tank, fields: { celcius: {} } }] }),
    // @ts-expect-error -- an array is no entity
    announce(plexus, url, { id, types: [{ state: Tank, fields: { history: {} } }] }),
    // @ts-expect-error -- no such option
    announce(plexus, url, { id, types: [{ state: Tank, fields: { celsius: { units: "K" } } }] }),
    // @ts-expect-error -- no such field
    announce(plexus, url, { id, types: [{ state: Tank, commands: { target: SetPoint } }] }),
    // @ts-expect-error -- the command's field has another type
    announce(plexus, url, { id, types: [{ state: Tank, commands: { celsius: Label } }] }),
    // @ts-expect-error -- the command lacks the field
    announce(plexus, url, { id, types: [{ state: Tank, commands: { mode: SetPoint } }] }),
  ];
  expectTypeOf(invalid).toBeFunction();
});
