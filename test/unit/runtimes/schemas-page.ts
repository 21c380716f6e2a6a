/** What a web page imports to work with the types of a network. */
export { Namespace, Neuron, Plexus, stringCodec } from "plexo";
export { Network } from "plexo/network";
export * from "plexo/schemas";
