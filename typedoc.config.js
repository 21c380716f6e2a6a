/** The API reference: `npm run docs`. */
import { Converter } from "typedoc";
import { entryPoints, sourceOf } from "./scripts/entry-points.js";

/**
 * Names each module as programs import it, instead of by the path of its source.
 * @param {import("typedoc").Application} app
 */
function nameModules(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const { specifier, name } of entryPoints) {
      const path = sourceOf(name).replace(/\/index$/, "");
      const module = project.children?.find((each) => each.name === path);
      if (module !== undefined) module.name = specifier;
    }
  });
}

export default {
  entryPoints: entryPoints.map(({ name }) => `src/${sourceOf(name)}.ts`),
  plugin: [nameModules],
  tsconfig: "src/tsconfig.build.json",
  out: "build/api",
  // The check `types` reports type errors, with a much faster compiler.
  skipErrorChecking: true,
  disableSources: true,
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  treatWarningsAsErrors: true,
  validation: {
    invalidLink: true,
    notDocumented: true,
    notExported: true,
  },
  requiredToBeDocumented: ["Class", "Interface", "TypeAlias", "Variable"],
  intentionallyNotExported: [
    "src/util/waiting/wait.ts:Wait",
    "src/protocol/message-id.ts:Label",
    "src/core/native-requests.ts:Requests",
    "src/core/ganglion.ts:AnyFunction",
    "src/core/ganglion.ts:TakerOf",
    "src/ganglion/websocket/server-options.ts:AuthorizeResult",
    "src/ganglion/websocket/permissions.ts:Permitted",
    "src/client/client.ts:WaitOptions",
    "src/client/responder.ts:ResponderOptions",
    "src/client/state-source.ts:KeyedStateOptions",
    "src/io/websocket-listener.ts:UpgradeListener",
    "src/ganglion/open.ts:Kind",
    "src/ganglion/open.ts:OpenableOf",
    "src/codec/capnp/value-types.ts:MemberNames",
    "src/codec/capnp/value-types.ts:Names",
    "src/codec/capnp/value-types.ts:OneOf",
    "src/codec/capnp/value-types.ts:StructNames",
    "src/codec/capnp/value-types.ts:ValueOf",
    "src/codec/binary/packable.ts:NotPackable",
    "src/codec/data/serializable.ts:Serializable",
    "src/codec/data/validation-steps.ts:DeepReadonly",
    "src/codec/data/validation-steps.ts:InputOf",
    "src/codec/data/validation-steps.ts:OutputOf",
    "src/codec/data/validation-steps.ts:SameOnTheWire",
    "src/codec/json.ts:NotJson",
    "src/core/impulse.ts:ArrivalMetadata",
    "src/devices/home-assistant/options.ts:FieldName",
    "src/devices/home-assistant/options.ts:FieldType",
    "src/devices/routes/topic-template.ts:CaptureName",
    "src/devices/routes/route-in.ts:FieldOptions",
    "src/devices/routes/route-in.ts:ReadOptions",
    "src/codec/shape.ts:AnyFunction",
    "src/codec/shape.ts:ScalarFor",
    "src/codec/shape/structure.ts:ShapeStructure",
    "src/codec/json-schema.ts:Mentions",
    "src/codec/json-schema.ts:UnknownIfAny",
  ],
};
