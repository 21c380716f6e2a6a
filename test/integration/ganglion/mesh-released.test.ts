/** Members of release 0.4 and of the current sources in one mesh. */
import { randomBytes } from "node:crypto";
import * as core from "plexo";
import { jsonCodec } from "plexo/json";
import { MeshGanglion, type MeshOptions } from "plexo/mesh";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { ownMesh } from "../../support/mesh-world.ts";
import { ReleasedPackage } from "../../support/released-package.ts";

const release = new ReleasedPackage("ef526646");
afterAll(() => release.remove());
const current = { ...core, jsonCodec, MeshGanglion };
const released: typeof current = {
  ...(await release.load("index")),
  ...(await release.load("codec/json")),
  ...(await release.load("ganglion/mesh")),
};

function join(plexo: typeof current, name: string, options: MeshOptions) {
  const namespace = new plexo.Namespace("dev.mesh");
  const neuronOf = (type: string) => new plexo.Neuron(type, namespace, plexo.jsonCodec<string>());
  const questionOf = (to: string) => new plexo.Question(neuronOf(`To${to}`), neuronOf("Reply"));
  const Member = new plexo.Neuron("Member", namespace, plexo.jsonCodec<string>(), { keep: String });
  const Text = neuronOf("Text");
  const plexus = new plexo.Plexus({ ganglia: [new plexo.MeshGanglion(options)] });
  onTestFinished(() => plexus.close());
  const texts: string[] = [];
  plexus.react(Text, (text) => void texts.push(text));
  plexus.answer(questionOf(name), (text) => `${text}, ${name}`);
  return { name, plexus, texts, Member, Text, questionOf };
}

test.for([
  ["without", undefined],
  ["with", randomBytes(32)],
] as const)("they exchange requests, messages and state %s a key", async ([, groupKey]) => {
  const options = { ...ownMesh(), groupKey };
  const [older, newer] = [join(released, "Older", options), join(current, "Newer", options)];
  for (const [from, to] of [
    [older, newer],
    [newer, older],
  ] as const) {
    // Both start together, and a stall can outlast the search of `ask`.
    await from.plexus.ready(`dev.mesh.To${to.name}.json`);
    expect(await from.plexus.ask(from.questionOf(to.name), "hello")).toBe(`hello, ${to.name}`);
    await from.plexus.transmit(from.Text, from.name);
    await expect.poll(() => to.texts).toContain(from.name);
    await from.plexus.transmit(from.Member, from.name);
    const members = to.plexus.state(to.Member);
    await members.ready;
    expect(members.get(from.name)).toBe(from.name);
  }
});
