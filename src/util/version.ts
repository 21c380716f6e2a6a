/** The version of this package, which plexo peers exchange; a test compares it with package.json. */
export const version = "0.11.0";
