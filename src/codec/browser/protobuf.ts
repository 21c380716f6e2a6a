/** "plexo/protobuf" for browsers. */
import * as core from "@bufbuild/protobuf";
import * as commonTypes from "@bufbuild/protobuf/wkt";
import { type Library, setProtobufLoader } from "../protobuf/library.ts";
import { messageCodec, messageSchemaOf } from "../protobuf/message-codec.ts";
import type * as entry from "../protobuf.ts";

const load = (): Library => ({ ...core, ...commonTypes });

export const protobufCodec: typeof entry.protobufCodec = (type, options) => {
  setProtobufLoader(load);
  return messageCodec(type, options === undefined ? {} : options);
};

export const messageSchema: typeof entry.messageSchema = (definition) => {
  setProtobufLoader(load);
  return messageSchemaOf(definition);
};
