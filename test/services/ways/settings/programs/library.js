/** What the devices and writers need, from the package that contains this file. */
export { openGanglion, Plexus } from "plexo";
export { connect } from "plexo/client";
export { fileStore } from "plexo/store";
export * as types from "./types.js";
