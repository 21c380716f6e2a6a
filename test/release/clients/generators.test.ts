/** Each generated client publishes a value of each type, and reads it back from the state and the events. */
import { cpSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { describe, expect, test } from "vitest";
import { parseJsonWithBigints } from "../../../src/inspect/schemas/exact-json.ts";
import { camelJoin, capitalize } from "../../../src/inspect/schemas/types-file/identifiers.ts";
import { jsonOfValue } from "../../../src/inspect/schemas/value-to-json.ts";
import { setUpOpenApi } from "../../support/set-up/openapi.ts";
import { variedTypes } from "../../support/varied-types.ts";
import { openClientSite } from "./site.ts";

const page = readFileSync("docs/http.md", "utf8");
const details = readFileSync("docs/protocols/http.md", "utf8");
/** Python writes the same instant in another way. */
const parse = (json: string) => parseJsonWithBigints(json.replaceAll(".123000+00:00", ".123Z"));

async function expectRoundTrips(site, output: string, types = variedTypes, readCount = 2) {
  const results = parse(output);
  for (const { name, json } of types) {
    // `z.json()` allows any value.
    const expected = { isTyped: name !== "Extra", values: Array(readCount).fill(parse(json)) };
    expect.soft(results[name], name).toEqual(expected);
  }
  const sent = Object.fromEntries(types.map(({ name, value }) => [name, value]));
  await expect.poll(() => Object.fromEntries(site.received)).toEqual(sent);
}

async function runPython(site) {
  const { python } = await setUpOpenApi();
  const flags = ["--path", "openapi.json", "--meta", "none", "--fail-on-warning"];
  await site.run(python, "-m", "openapi_python_client", "generate", ...flags);
  site.write(
    "types.json",
    JSON.stringify(variedTypes.map(({ name, neuron, json }) => [name, neuron.name, json])),
  );
  return await site.run(python, resolve("test/release/clients/round_trip.py"), site.url);
}

test("the document is valid OpenAPI", async () => {
  const { python } = await setUpOpenApi();
  const site = await openClientSite(true);
  expect(await site.run(python, "-m", "openapi_spec_validator", "openapi.json")).toContain("OK");
});

describe.for(["declared", "announced"])("%s types", (source) => {
  test("openapi-python-client", async () => {
    const site = await openClientSite(source === "declared");
    await expectRoundTrips(site, await runPython(site));
  });

  test("oapi-codegen", async () => {
    const site = await openClientSite(source === "declared");
    cpSync("test/release/clients/go", site.cwd, { recursive: true });
    site.write("client.yaml", /```yaml\n(.*?)```/s.exec(page)[1]);
    await site.run("go", "tool", "oapi-codegen", "-config", "client.yaml", "openapi.json");
    const calls = variedTypes.map(({ name, neuron, json }) => {
      const id = capitalize(camelJoin([neuron.name.replace(/\.json$/, "")]));
      const publish = name === "Sale" ? `withoutUnits(client.Publish${id})` : `client.Publish${id}`;
      return `roundTrip("${name}", \`${json}\`, ${publish}, client.State${id}, client.Events${id},
        func(event ${name}Event) ${name} { return must(event.ValueByDiscriminator()).(${name}EntryEvent).Data.Value })`;
    });
    site.write(
      "calls.go",
      `package main\nfunc roundTrips(client *Client) {\n${calls.join("\n")}\n}`,
    );
    await expectRoundTrips(site, await site.run("go", "run", ".", site.url));
  });
});

test("openapi-typescript, whose client refuses the integers that it would round", async () => {
  const site = await openClientSite(true);
  const dependencies = {
    "openapi-typescript": "7.13.0",
    "openapi-fetch": "0.17.0",
    typescript: "5.9.3",
  };
  site.write("package.json", JSON.stringify({ type: "module", dependencies }));
  await site.run("npm", "install", "--prefer-offline", "--no-audit");
  await site.run("npx", "openapi-typescript", "openapi.json", "-o", "gateway.d.ts");
  const exact = variedTypes.filter(({ json }) => jsonOfValue(JSON.parse(json)) === json);
  const wide = variedTypes.filter((each) => !exact.includes(each));
  expect(wide.map(({ name }) => name)).toEqual(["Meter", "Tick", "Order"]);
  const calls = variedTypes.map(
    ({ name, neuron, json }) => `try {
      const event: components["schemas"]["${name}Event"] = { event: "entry", data: { key: "", isStale: false, units: {}, value: ${json} } };
      await client.POST("/topics/${neuron.name}", { body: ${json} });
      const values = (await client.GET("/state/${neuron.name}")).data!.entries.map(({ value }) => value);
      const isTyped: IsTyped<typeof event.data.value> = ${name !== "Extra"};
      results["${name}"] = { isTyped, values };
    } catch (error) {
      results["${name}"] = String(error);
    }`,
  );
  site.write(
    "main.ts",
    `${/^import createClient.*?(?=```)/ms.exec(details)[0].replace("http://127.0.0.1:8080", site.url)}
    import type { components } from "./gateway.js";
    type IsTyped<T> = unknown extends T | T[keyof T] ? false : true;
    const results: Record<string, unknown> = {};
    ${calls.join("\n")}
    console.log(JSON.stringify(results));`,
  );
  await site.run("npx", "tsc", "--strict", "--module", "nodenext", "main.ts");
  const output = await site.run(process.execPath, "main.js");
  await expectRoundTrips(site, output, exact, 1);
  for (const { name } of wide) expect(parse(output)[name]).toContain("RangeError");
});
