import { test } from "vitest";
import { Scene } from "./scene.ts";

test.for(["serve", "console"])(
  "plexo %s shows what was sent after its clock has stepped",
  { timeout: 300_000 },
  async (command) => {
    const scene = new Scene();
    const { ledger } = scene;
    const page = await scene[command]();
    const log = command === "serve" ? scene.log : undefined;
    await scene.begin(page);
    await scene.play(page);
    if (log !== undefined) await scene.takeOver(page);
    await scene.play(page);

    await scene.step(page, -120_000);
    // The plot ends at the present, which the values precede again after the next step.
    await ledger.compare("after a step back", page, { log, isPlotted: false });
    await scene.play(page);
    if (log !== undefined) await scene.takeOver(page);
    await ledger.compare("after more messages", page, { log, isPlotted: false });

    await scene.step(page, 300_000);
    await scene.play(page);
    await ledger.compare("after a step ahead", page, { log });
    if (log === undefined) return;
    await scene.takeOver(page);
    await ledger.compare("after a renewal", page, { log });
  },
);
