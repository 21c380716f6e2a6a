/** Values that V8 can store wastefully. Each case could take over 200 MB, and must fit a heap of 64 MB. */
import { execFile } from "node:child_process";
import process from "node:process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const sparse = "Array.from({ length: 20_000 }, () => JSON.parse('{\"1000\":1}'))";
const avro = 'avroCodec({ type: "array", items: { type: "map", values: "int" } })';

test.each([
  ["texts of 60 letters", "msgpack", "msgpackCodec()", 'Array(150_000).fill("x".repeat(60))'],
  ["numeric keys", "cbor", "cborCodec()", sparse],
  ["numeric keys", "pickle", "pickleCodec()", sparse],
  ["numeric keys", "avro", avro, sparse],
])("%s stay small in plexo/%s", async (_, entryPoint, codec, list) => {
  const source = `
    import * as format from "plexo/${entryPoint}";
    const [codec, list] = [format.${codec}, ${list}];
    const decoded = codec.decode(codec.encode(list));
    console.log(decoded.length === list.length && JSON.stringify(decoded.at(-1)) === JSON.stringify(list[0]));`;
  const options = ["--max-old-space-size=64", "--input-type=module", "-e", source];
  const { stdout } = await promisify(execFile)(process.execPath, options);
  expect(stdout).toBe("true\n");
});
