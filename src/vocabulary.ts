/** What a page with `plexo/client` needs of `import "plexo"`. An import map names it, to leave out the plexus. */
export { bytesCodec } from "./codec/bytes.ts";
export { stringCodec } from "./codec/string.ts";
export { Namespace } from "./core/namespace.ts";
export { Neuron } from "./core/neuron.ts";
export { Question } from "./core/question.ts";
export { State } from "./core/state.ts";
export * from "./util/errors.ts";
