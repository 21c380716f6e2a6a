/** `plexo ask` and `plexo answer`, which meet each other and programs. */

import process from "node:process";
import { AnswerError, Namespace, Neuron, openGanglion, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { expect, onTestFinished, test } from "vitest";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { openPlexus } from "../../support/joined.ts";

const brewery = new Namespace("dev.brewery");
const Stock = new Neuron("Stock", brewery, jsonCodec<{ tank: string }>());
const Level = new Neuron("Level", brewery, jsonCodec<{ bottles: number }>());
const Count = new Question(Stock, Level);
const way = async () => `pair://127.0.0.1:${await freePort()}`;

/** Answers with what this script prints, until the test is over. The result reads its standard error. */
async function startAnswer(url: string, script: string, ...options: readonly string[]) {
  const shell = new TestShell();
  let printed = "";
  shell.stderr.on("data", (text) => (printed += String(text)));
  const isReady = new Promise<void>((resolve) => {
    shell.stderr.on("data", (text) => String(text).includes("answering") && resolve());
  });
  const command = [process.execPath, "-e", script];
  const outcome = shell.run("answer", Stock.name, ...options, "--via", url, "--", ...command);
  onTestFinished(async () => {
    shell.interrupt();
    expect((await outcome).exitCode).toBe(0);
  });
  await isReady;
  return () => printed;
}

const counting = `
  const { tank } = JSON.parse(require("fs").readFileSync(0, "utf8"));
  if (tank === "Z") { console.error("no such tank"); process.exit(3); }
  console.log(JSON.stringify({ bottles: tank.length }));`;

test("a command answers, and what it is asked stays text", async () => {
  const url = await way();
  const responderLog = await startAnswer(`${url}?bind`, counting);
  const ask = (tank: string) =>
    new TestShell().run("ask", Stock.name, JSON.stringify({ tank }), "--via", url);
  expect(await ask("A $(ls) ';")).toEqual({ exitCode: 0, stdout: '{"bottles":10}\n', stderr: "" });
  const { exitCode, stdout, stderr } = await ask("Z");
  expect([exitCode, stdout]).toEqual([1, ""]);
  expect(stderr).toContain("the responder's log has the reason");
  expect(stderr).not.toContain("no such tank");
  expect(responderLog()).toMatch(/no such tank[^]*ended with 3/);
});

test("a compressed reply is printed as its value", async () => {
  const url = await way();
  const office = openPlexus({ ganglia: [await openGanglion(`${url}?bind`)] });
  const Packed = new Neuron("Level", brewery, compressedCodec(jsonCodec(), "gzip"));
  office.answer(new Question(Stock, Packed), () => ({ bottles: 7 }));
  const { stdout } = await new TestShell().run("ask", Stock.name, '{"tank":"A"}', "--via", url);
  expect(stdout).toBe('{"bottles":7}\n');
});

test.each([
  [
    "Avro",
    avroCodec<{ tank: string }>({
      type: "record",
      name: "Tank",
      fields: [{ name: "tank", type: "string" }],
    }),
  ],
  ["MessagePack", msgpackCodec<{ tank: string }>()],
  ["compressed JSON", compressedCodec(jsonCodec<{ tank: string }>(), "gzip")],
])("a request, its reply and its error's data can be in %s", async (_name, codec) => {
  const url = await way();
  const office = openPlexus({ ganglia: [await openGanglion(`${url}?bind`)] });
  const [Pour, Poured] = [new Neuron("Pour", brewery, codec), new Neuron("Poured", brewery, codec)];
  const question = new Question(Pour, Poured, { failure: codec });
  office.answer(question, (data) => {
    if (data.tank === "Z") throw question.error("no such tank", { data });
    return data;
  });
  const ask = (tank: string, ...options: string[]) =>
    new TestShell().run("ask", Pour.name, JSON.stringify({ tank }), "--via", url, ...options);
  expect(await ask("A")).toEqual({ exitCode: 0, stdout: '{"tank":"A"}\n', stderr: "" });
  expect((await ask("Z")).stderr).toContain('no such tank: {"tank":"Z"}');
  expect((await ask("A", "--all")).stdout).toContain('"value":{"tank":"A"}');
  expect((await ask("Z", "--all")).stdout).toContain('"error":"no such tank","data":{"tank":"Z"}');
});

test("programs are asked, and ask", async () => {
  const url = await way();
  const office = openPlexus({ ganglia: [await openGanglion(`${url}?bind`)] });
  office.answer(Count, ({ tank }) => {
    if (tank === "") throw new AnswerError("a tank has a name");
    return { bottles: 7 };
  });
  const ask = (...args: readonly string[]) =>
    new TestShell().run("ask", Stock.name, ...args, "--via", url);
  expect((await ask('{"tank":"A"}')).stdout).toBe('{"bottles":7}\n');
  const all = linesOf((await ask('{"tank":"A"}', "--all")).stdout);
  expect(all).toEqual([{ sender: expect.stringMatching(/^[0-9a-f]{16}$/), value: { bottles: 7 } }]);
  expect((await ask('{"tank":""}')).stderr).toMatch(/a tank has a name/);

  const other = await way();
  await startAnswer(`${other}?bind`, counting, "--answer", Level.name);
  const cellar = openPlexus({ ganglia: [await openGanglion(other)] });
  expect(await cellar.ask(Count, { tank: "ABC" })).toEqual({ bottles: 3 });
});

test("nobody answers, or the question is wrong", async () => {
  const shell = new TestShell();
  const asked = await shell.run(
    ...["ask", Stock.name, "1", "--timeout", "300ms", "--via", `${await way()}?bind`],
  );
  expect(asked.exitCode).toBe(1);
  expect(asked.stderr).toMatch(/no responder for dev\.brewery\.Stock\.json/);
  const wrong = await new TestShell().run("ask", Stock.name, "{tank}");
  expect(wrong).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/not JSON/) });
});

test("ask recommends its own options, not those of the library", async () => {
  const url = await way();
  const office = openPlexus({ ganglia: [await openGanglion(`${url}?bind`)] });
  const ask = (...options: readonly string[]) =>
    new TestShell().run("ask", Stock.name, '{"tank":"A"}', "--via", url, ...options);

  const unanswered = await ask("--answer", Level.name);
  expect(unanswered.exitCode).toBe(1);
  expect(unanswered.stderr).toContain(`nobody answers ${Stock.name}; call answer()`);
  expect(unanswered.stderr).not.toContain("match");

  office.answer(Count, () => ({ bottles: 1 }));
  await expect
    .poll(() => ask("--answer", "dev.brewery.Other.json"))
    .toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(
        `is answered with ${Level.name}; omit --answer, or give that topic`,
      ),
    });
});
