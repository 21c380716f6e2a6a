/** `plexo types` writes `keep` and questions, and the file works with the programs that it came from. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { jsonCodec } from "plexo/json";
import { PubSubGanglion } from "plexo/pubsub";
import { generateTypes } from "plexo/schemas";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { TestShell } from "../../support/cli/shell.ts";
import { compileTypes } from "./written-file.ts";

const brewery = new Namespace("dev.brewery");
const tankCelsius = jsonCodec(z.object({ tank: z.enum(["A", "B"]), celsius: z.number() }));
const odd = 'a"b\n*/';
const valve = { type: "record", name: "Valve", fields: [{ name: "default", type: "string" }] };

/** For each type: its codec, its options, a value, and the key that a state must have for it. */
const kept = {
  Mode: [jsonCodec(z.string()), { keep: true, staleAfterMs: 60_000 }, "cooling", ""],
  SetPoint: [
    tankCelsius,
    { keep: ({ tank }) => tank, durable: true },
    { tank: "A", celsius: 9 },
    "A",
  ],
  Door: [jsonCodec(), { keep: ({ name }) => name }, { name: "front" }, "front"],
  Odd: [jsonCodec(), { keep: (value) => value[odd] }, { [odd]: "x" }, "x"],
  Valve: [avroCodec(valve), { keep: (value) => value.default }, { default: "inlet" }, "inlet"],
};
const computed = {
  Probe: [tankCelsius, { keep: ({ tank }) => `${tank}/top` }, { tank: "A", celsius: 9 }],
  // Only the sender's codec adds a missing field.
  Batch: [
    jsonCodec(z.object({ id: z.string().default("0") })),
    { keep: ({ id }) => id },
    { id: "7" },
  ],
  // Its name is also that of a class that the file imports.
  Question: [jsonCodec(), { keep: ({ length }) => `${length}` }, "why?"],
};

test("the generated neurons get the kept values, and the generated question gets a reply", {
  tags: "long",
  timeout: 120_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const hub = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  await using cooler = new Plexus({ ganglia: [hub], store: fileStore(folder) });
  cooler.on("incident", () => {});
  await hub.opened;
  const url = `pubsub://?peers=127.0.0.1:${hub.address.port}`;
  for (const [name, [codec, options, value]] of Object.entries({ ...kept, ...computed })) {
    await cooler.transmit(new Neuron(name, brewery, codec, options), value);
  }
  // The pattern does not match the reply type, and no reply has been sent.
  const Done = new Neuron(
    "Done",
    new Namespace("dev.replies"),
    jsonCodec(z.object({ was: z.number() })),
  );
  const Cool = new Question(new Neuron("Cool", brewery, tankCelsius), Done, { key: "tank" });
  await cooler.answer(Cool, ({ celsius }) => ({ was: celsius + 1 })).ready;

  const { stdout } = await new TestShell().run("types", "dev.brewery.>", "--via", url);
  const { faults, neurons } = await compileTypes(
    stdout,
    `import { Plexus } from "plexo";
    import { CoolQuestion } from "./types.ts";
    export async function cool(): Promise<number> {
      return (await new Plexus().ask(CoolQuestion, { tank: "A", celsius: 4 })).was;
    }`,
  );
  expect(faults).toBe("");
  expect(stdout).toContain("{ keep: ({ tank }) => tank }");
  expect(stdout).toContain("add `durable: true`");
  expect(neurons.CoolQuestion.keyField).toBe("tank");
  expect(neurons.Mode.staleAfterMs).toBe(60_000);
  for (const name of Object.keys(computed)) expect(neurons[name].isKept).toBe(false);
  expect(stdout.match(/keep one value per key/g)).toHaveLength(3);

  await using office = new Plexus({ ganglia: [await openGanglion(url)] });
  office.on("incident", () => {});
  for (const [name, [, , value, key]] of Object.entries(kept)) {
    const state = office.state(neurons[name]);
    await expect
      .poll(() => [...state.entries()], { timeout: 30_000 })
      .toMatchObject([{ key, value }]);
  }
  // This plexus has no store.
  await office.transmit(neurons.SetPoint, { tank: "B", celsius: 5 });
  await office.ready(neurons.Cool);
  expect(await office.ask(neurons.CoolQuestion, { tank: "A", celsius: 4 })).toEqual({ was: 5 });
});

test("generateTypes refuses a malformed kept, which would become code", async () => {
  const given = { hasKeys: false, isDurable: false, keyCount: 1, staleAfterMs: "1, x: run()" };
  await expect(generateTypes([{ topic: "a.B.json", kept: given }])).rejects.toThrow(
    /kept of a\.B\.json/,
  );
});
