import { types } from "node:util";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { isDate, isMap, isSet, isUint8Array } from "./built-ins.ts";

test("built-in objects are recognized as by node:util, also subclasses, imitations and other realms", () => {
  const source = `[Date, Map, Set, Uint8Array, Int8Array].flatMap((Type) => [
    new Type(), new (class extends Type {})(), Object.create(Type.prototype),
    new Proxy(new Type(), {}), { [Symbol.toStringTag]: Type.name },
  ])`;
  const realms = [{}, { Date, Map, Set, Uint8Array }];
  const objects = realms.flatMap((globals) => runInNewContext(source, globals) as unknown[]);
  const values = [...objects, null, undefined, 1, "a", Buffer.of(1), Object.create(null)];
  expect(values.map(isDate)).toEqual(values.map(types.isDate));
  expect(values.map(isMap)).toEqual(values.map(types.isMap));
  expect(values.map(isSet)).toEqual(values.map(types.isSet));
  expect(values.map(isUint8Array)).toEqual(values.map(types.isUint8Array));
});
