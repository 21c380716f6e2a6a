/**
 * Loads the modules that plexo loads on demand. Vitest compiles a module at its first import, which on a
 * busy machine can take longer than a request waits for its reply.
 */
/* oxlint-disable import/no-unassigned-import */
import "../../../src/devices/discovery/adapter.ts";
