import { describe, expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { PairGanglion } from "../pair/index.ts";
import { PubSubGanglion } from "../pubsub/index.ts";
import { type CurveOptions, curve, generateCurveKeys } from "./index.ts";

const keys = generateCurveKeys();
const other = generateCurveKeys();
const address = { host: "10.0.0.2", port: 5570 };

describe("curve", () => {
  test("contains the public key of its end", async () => {
    expect((await curve({ keys })).publicKey).toBe(keys.publicKey);
  });

  test.each<[string, unknown, RegExp]>([
    ["no options", undefined, /keys.secretKey is not a key/],
    [
      "keys of two pairs",
      { keys: { ...keys, publicKey: other.publicKey } },
      /do not belong together/,
    ],
    ["a client that is no key", { keys, clients: ["sensor"] }, /a client's key is not a key/],
    [
      "a server that is no key",
      { keys, servers: { "h:1": "x" } },
      /server key for h:1 is not a key/,
    ],
    ["an unknown option", { keys, client: [] }, /has no option client; did you mean clients\?/],
    ["a role that is none", { keys, serverIs: "me" }, /give "binder" or "connector"/],
  ])("refuses %s", async (_, options, message) => {
    const made = curve(options as CurveOptions);
    await expect(made).rejects.toBeInstanceOf(UsageError);
    await expect(made).rejects.toThrow(message);
  });

  test.each([
    ["as text alone", { keys: keys.secretKey }],
    ["with one character too many", { keys: { ...keys, secretKey: `${keys.secretKey}0` } }],
  ])("a secret key given %s appears in no error", async (_, options) => {
    const error: unknown = await curve(options as unknown as CurveOptions).catch((cause) => cause);
    expect(error).toBeInstanceOf(UsageError);
    expect(JSON.stringify([String(error), (error as UsageError).details])).not.toContain(
      JSON.stringify(keys.secretKey).slice(1, -1),
    );
  });
});

describe("a ganglion with curve", () => {
  test("is refused where it would connect without a server key, and starts nothing", async () => {
    const servers = { "10.0.0.3:5570": other.publicKey };
    const safety = await curve({ keys, servers });
    const message = /no server key for 10\.0\.0\.2:5570, .* there are keys for: 10\.0\.0\.3:5570/;
    expect(() => new PairGanglion({ connect: address, curve: safety })).toThrow(message);
    expect(() => new PubSubGanglion({ peers: [address], curve: safety })).toThrow(message);
  });

  test("does not open where it would listen as a client without a key for all servers", async () => {
    const servers = { "10.0.0.3:5570": other.publicKey };
    const safety = await curve({ keys, servers, serverIs: "connector" });
    const pair = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 }, curve: safety });
    await expect(pair.opened).rejects.toThrow(
      /no server key for \*, where this node is the client/,
    );
    await pair.close();
  });

  test("is refused if it is given the promise of one", () => {
    const promise = curve({ keys, servers: { "*": other.publicKey } });
    const options = { connect: address, curve: promise } as never;
    expect(() => new PairGanglion(options)).toThrow(/give it `await curve\(/);
  });
});
