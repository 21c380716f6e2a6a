import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { generate, schemas } from "../../../scripts/generate-capnp.js";
import { setUpCapnpTool } from "../../support/set-up/capnp-tool.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";

test.for(schemas)("the TypeScript beside %s is up to date", async (schema, { skip }) => {
  try {
    await setUpCapnpTool();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    skip(error.message);
  }
  expect(await generate(schema)).toBe(readFileSync(`${schema}.ts`, "utf8"));
});
