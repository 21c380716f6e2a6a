/** The messages that the peers exchange, and the expected answers. */

/** The name and the codec of Foo and Bar. The programs of all peers know these forms. */
export type FormName = "json" | "json-alias" | "string" | "pickle";

/** The topic of a type that no program reacts to. */
export function strangerTopic(name: string): string {
  return `dev.plexo.test.${name}.string_UTF-8`;
}

/** The topic of Foo. */
export function fooTopic(form: FormName): string {
  const names = {
    json: "foo.json",
    "json-alias": "Foo.json",
    string: "Foo.string_UTF-8",
    pickle: "Foo.pickle",
  };
  return `dev.plexo.test.${names[form]}`;
}

/** `count` different messages. They contain values that are easily damaged by an encoding. */
export function foosOf(form: FormName, count: number): readonly unknown[] {
  return Array.from({ length: count }, (_, index) => {
    const text = texts[index % texts.length] ?? "";
    if (form === "string") return index < texts.length ? text : `${index} ${text}`;
    return {
      message: text,
      message_id: `6f1c0b7e-3a52-4d0c-9b1e-${index.toString(16).padStart(12, "0")}`,
      message_num: index < numbers.length ? numbers[index] : index,
      node_id: "8d4f2a90-5e1b-4c3d-a7f6-0123456789ab",
    };
  });
}

/**
 * A unique Foo to find out whether messages arrive yet. It is sent repeatedly, so the number of
 * arrivals is unknown.
 */
export function probeOf(form: FormName, number: number): unknown {
  if (form === "string") return `probe ${number}`;
  const id = `${probeIdHead}${number.toString(16).padStart(12, "0")}`;
  return { message: "", message_id: id, message_num: 0, node_id: "" };
}

/** Whether a value is a probe, or the Bar for one. */
export function isOfProbe(value: unknown): boolean {
  const text = JSON.stringify(value);
  return /\bprobe \d+"/.test(text) || text.includes(probeIdHead);
}

/** The start of the ids of probes. They are UUIDs, because a Foo in a pickle accepts only those. */
const probeIdHead = "70726f62-6500-4000-8000-";

/** The Bar that a responder sends for a Foo. */
export function barFor(foo: unknown, nodeId: string): unknown {
  if (typeof foo === "string") return `${nodeId} ${foo}`;
  // "as": `foosOf` and `probeOf` create only these.
  return { foo_message_id: (foo as { message_id: string }).message_id, node_id: nodeId };
}

/** The id of the node that has sent a Bar. It contains no space. */
export function nodeIdOf(bar: unknown): string | undefined {
  if (typeof bar === "string") return bar.split(" ")[0];
  // "as": `barFor` creates this.
  return (bar as { node_id: string }).node_id;
}

/** Payloads that neither side accepts as a Foo. */
export function unreadablePayloads(form: FormName): readonly Uint8Array[] {
  if (form === "string") return notUtf8;
  return [...notUtf8, ...notFoo.map((text) => new TextEncoder().encode(text))];
}

/**
 * Payloads that the original writes and reads, but plexo refuses: they are not JSON, or a number would
 * change.
 */
export const foosOfTheOriginalOnly: readonly Uint8Array[] = ["NaN", "-Infinity", "9007199254740993"]
  .map((number) => `{"message":"","message_id":"","message_num":${number},"node_id":""}`)
  .map((text) => new TextEncoder().encode(text));

const texts = [
  "plain text",
  "",
  "Größe, naïve, Ἑλλάς, кириллица, 日本語, עברית",
  "astral: 🍺 𝔘 👩🏽‍🚀",
  'quotes " and \\ and / and </script>',
  "white space: \t \n \r\n \u00a0\u2028\u2029",
  "control: \u0000 \u0001 \u001f \u007f",
  "\ufeffa byte order mark first",
  "e\u0301 is not é",
  "long ".repeat(20_000),
];

const numbers = [
  0,
  -1,
  Number.MAX_SAFE_INTEGER,
  Number.MIN_SAFE_INTEGER,
  2 ** 31,
  -(2 ** 31) - 1,
  0.1,
  -273.15,
  1e-7,
  1e21,
  Number.MAX_VALUE,
  Number.MIN_VALUE,
];

const notUtf8 = [[0xff], [0xc3, 0x28], [0xed, 0xa0, 0x80], [0xf0, 0x9f, 0x8d]].map((octets) =>
  Uint8Array.from(octets),
);

const notFoo = [
  "",
  "not JSON",
  '{"message":"cut off',
  "{}",
  "[]",
  "null",
  '{"message":"","message_id":"","message_num":"a text","node_id":""}',
  '{"message":"","message_id":"","message_num":1}',
];
