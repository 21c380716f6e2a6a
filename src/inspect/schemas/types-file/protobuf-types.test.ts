import { create, toBinary } from "@bufbuild/protobuf";
import { Edition, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { generateTypes } from "../generate-types.ts";

test.each([{ syntax: "editions", edition: Edition.EDITION_2023 }, { syntax: "proto2" }])(
  "a key field with explicit presence stays the key in $syntax",
  async (syntax) => {
    const field = [{ name: "tank", number: 1, type: 9, label: 1 }];
    const file = [{ name: "a.proto", ...syntax, messageType: [{ name: "Level", field }] }];
    const bytes = toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file }));
    const descriptorSet = Buffer.from(bytes).toString("base64");
    const schema = { notation: "protobuf", text: "", typeName: "Level", descriptorSet };
    const topic = "dev.hall.Level.protobuf";
    const kept = {
      hasKeys: true,
      keyField: "tank",
      isDurable: false,
      valueCount: 0,
      keyCount: 0,
      byteCount: 0,
    };
    const listeners = [{ answerTopic: "dev.hall.Done.json", requestKeyField: "tank" }];
    const source = await generateTypes([{ topic, schema, kept, listeners }]);
    expect(source).toContain('{ keep: "tank" as never }');
    expect(source).toContain('{ key: "tank" as never }');
  },
);
