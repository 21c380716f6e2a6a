#!/usr/bin/env node
/**
 * The entry point of the `plexo` command. Enables Node's compile cache, which saves about a tenth
 * of the CPU time for sending a message.
 */
import module from "node:module";

// "as": Node has this function since 22.8, but the types of Node 20 lack it.
(module as { enableCompileCache?: () => unknown }).enableCompileCache?.();
// Only modules imported from here on are cached. No `await`: a CommonJS bundle cannot have it at
// the top level.
void import("./process.ts").then(({ start }) => start());
