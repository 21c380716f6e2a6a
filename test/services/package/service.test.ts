/** The installed package in a backend project: with shared contracts, bundled, and with older module resolution. */
import { cp, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import ts from "typescript";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { tsc } from "../../../scripts/compiler.js";
import { entryPoints } from "../../../scripts/entry-points.js";
import { freePort } from "../../support/free-port.ts";
import { manifest } from "../../support/set-up/packed-project.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "../nats/server.ts";
import { EmptyProject } from "./empty-project.ts";

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });

let project: EmptyProject;
beforeAll(async () => {
  project = await EmptyProject.withPlexo();
  await project.link([...Object.keys(manifest.peerDependencies), "zod", "@types/node"]);
});
afterAll(() => project?.[Symbol.asyncDispose]());

test("contracts from a second copy of plexo compile and work", async () => {
  const copy = "contracts/node_modules/plexo";
  await cp(project.path("node_modules/plexo"), project.path(copy), { recursive: true });
  // The compiler merges copies whose versions and peers are equal.
  const version = `${manifest.version}+copy`;
  await project.write(`${copy}/package.json`, JSON.stringify({ ...manifest, version }));
  await project.write(
    "contracts/index.ts",
    `import { Namespace, Neuron, Question } from "plexo";
    import { jsonCodec } from "plexo/json";
    import * as z from "zod";
    export const shop = new Namespace("shop");
    const order = jsonCodec(z.object({ id: z.string() }));
    export const Order = new Neuron("Order", shop, order, { keep: "id" });
    const Done = new Neuron("Done", shop, jsonCodec(z.void()));
    export const Cancel = new Question(new Neuron("Cancel", shop, order), Done, { failure: order });
    jsonCodec(z.undefined());
    jsonCodec<void>();
    jsonCodec<string | void>();`,
  );
  await project.write(
    "service.ts",
    `import assert from "node:assert/strict";
    import { AnswerError, CodecError, Neuron, openGanglion, Plexus, stringCodec } from "plexo";
    import { Cancel, Order, shop } from "./contracts/index.js";
    assert.notEqual(Order.constructor, Neuron);
    new Neuron("Note", shop, stringCodec);
    const url = "pair://127.0.0.1:${await freePort()}";
    await using server = new Plexus({ ganglia: [await openGanglion(url + "?bind")] });
    await using client = new Plexus({ ganglia: [await openGanglion(url)] });
    const incidents: string[] = [];
    server.on("incident", ({ kind }) => incidents.push(kind));

    await server.answer(Cancel, async ({ id }) => {
      if (id !== "1") throw Cancel.error("no such order", { data: { id }, status: 404 });
    }).ready;
    assert.equal(await client.ask(Cancel, { id: "1" }), undefined);
    const error = await client.ask(Cancel, { id: "2" }).catch((cause: unknown) => cause);
    assert(Cancel.failedWith(error));
    assert.deepEqual([error.status, error.data.id], [404, "2"]);
    class Refusal extends AnswerError {}
    assert.deepEqual([error instanceof Refusal, error instanceof CodecError], [false, false]);
    assert(new Refusal("no") instanceof Refusal);
    assert.throws(() => Order.codec.decode(new Uint8Array()), CodecError);

    const row = { id: "1", card: "1234" };
    await server.transmit(Order, row);
    // @ts-expect-error The id is a string.
    await assert.rejects(server.transmit(Order, { id: 1 }));
    const orders = client.state(Order);
    await orders.ready;
    console.log(orders.entry("1")?.value.id, incidents.includes("undeclared-member"));`,
  );
  const options = "--strict --skipLibCheck --module nodenext --target es2022 --types node";
  const compiled = project.node(tsc, ...options.split(" "), "service.ts");
  expect(await compiled.catch((error) => error.stdout)).toBe("");
  expect(await project.node("service.js")).toBe("1 true\n");
});

describe("a one-file bundle", () => {
  const contents = `
    import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
    import { avroCodec } from "plexo/avro";
    import { cborCodec } from "plexo/cbor";
    import { jsonSchemaCodec } from "plexo/json-schema";
    import { msgpackCodec } from "plexo/msgpack";
    async function main() {
      avroCodec({ type: "string" });
      jsonSchemaCodec({});
      jsonSchemaCodec({ $schema: "https://json-schema.org/draft/2020-12/schema" });
      const type = (name, codec) => new Neuron(name, new Namespace("shop"), codec);
      const Echo = new Question(type("In", cborCodec()), type("Out", msgpackCodec()));
      for (const url of process.argv.slice(2)) {
        const server = new Plexus({ ganglia: [await openGanglion(url)] });
        await server.answer(Echo, (text) => text).ready;
        const client = new Plexus({ ganglia: [await openGanglion(url.replace("?bind", ""))] });
        console.log(await client.ask(Echo, url));
        await client.close();
        await server.close();
      }
    }
    main();`;

  async function bundle(outfile: string, banner = "", { folder } = project): Promise<string> {
    const { warnings } = await build({
      stdin: { contents, resolveDir: folder },
      bundle: true,
      platform: "node",
      format: outfile.endsWith(".cjs") ? "cjs" : "esm",
      banner: { js: banner },
      outfile,
    });
    expect(warnings).toEqual([]);
    return outfile;
  }

  async function outsideProject(name: string): Promise<string> {
    const folder = await mkdtemp(join(tmpdir(), "plexo-bundle-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    return join(folder, name);
  }

  async function expectReplies(file: string): Promise<void> {
    const [nats, mqtt] = await Promise.all([startServer(), startMosquitto()]);
    const urls = [`nats://${nats.address}`, mqtt.url, `ws://127.0.0.1:${await freePort()}?bind`];
    expect((await project.node(file, ...urls)).trim().split("\n")).toEqual(urls);
  }

  test("in CommonJS runs without node_modules", async () => {
    await expectReplies(await bundle(await outsideProject("main.cjs")));
  });

  test("with the banner of the manual runs without node_modules", async () => {
    const [, banner] = /"--banner:js=(.*)"/.exec(await readFile("docs/deployment.md", "utf8"));
    await expectReplies(await bundle(await outsideProject("main.mjs"), banner));
  });

  test("records with only the external package of the manual beside it", async () => {
    const zstd = "@foxglove/wasm-zstd";
    const manual = await readFile("docs/deployment.md", "utf8");
    expect(manual).toContain(`--external:${zstd}`);
    const [, banner] = /"--banner:js=(.*)"/.exec(manual);
    const outfile = await outsideProject("logger.mjs");
    const logger = `
      import { Neuron, Plexus, stringCodec } from "plexo";
      import { record } from "plexo/record";
      const plexus = new Plexus();
      const recorder = await record(plexus, { path: "bundled.mcap" });
      await plexus.transmit(new Neuron("Note", "shop", stringCodec), "hello");
      await recorder.close();
      await plexus.close();`;
    await build({
      stdin: { contents: logger, resolveDir: project.folder },
      bundle: true,
      platform: "node",
      format: "esm",
      banner: { js: banner },
      external: [zstd],
      outfile,
    });
    await cp(project.path("node_modules", zstd), join(outfile, "../node_modules", zstd), {
      recursive: true,
    });
    await project.node(outfile);
    expect(await readFile(project.path("bundled.mcap"), "latin1")).toContain("shop.Note");
  });

  test.each(["main.cjs", "main.mjs"])("%s builds without optional packages", async (name) => {
    await using bare = await EmptyProject.withPlexo();
    const file = await bundle(bare.path(name), "", bare);
    await expect(bare.node(file)).rejects.toThrow("avroCodec needs the package avsc");
    await bare.link(Object.keys(manifest.peerDependencies));
    await expectReplies(file);
  });

  test("without that banner uses the packages beside it, or names the remedy", async () => {
    const file = await bundle(project.path("main.mjs"));
    await expectReplies(file);
    const alone = await outsideProject("main.mjs");
    await cp(file, alone);
    await expect(project.node(alone)).rejects.toThrow("a banner that defines require");
  });
});

test("moduleResolution node10 finds the types of every entry point", () => {
  const { options } = ts.convertCompilerOptionsFromJson({ moduleResolution: "node10" }, ".");
  for (const { specifier, name } of entryPoints) {
    const found = ts.resolveModuleName(specifier, project.path("main.ts"), options, ts.sys);
    expect(found.resolvedModule?.resolvedFileName).toContain(`/dist/${name}.d.ts`);
  }
});
