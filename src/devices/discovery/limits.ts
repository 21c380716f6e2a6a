/** The limits of discovery. docs/protocols/device-types.md says what happens beyond each. */

const mebibyte = 1024 * 1024;

/** Leaves the program 1,000 of the 10,000 keys that a plexus keeps by default. */
export const entitiesMax = 9_000;
/** Of all entities' descriptions: half of the bytes that a plexus keeps by default. */
export const descriptionsLengthMax: number = 8 * mebibyte;
export const configBytesMax: number = mebibyte;
export const configsLengthMax: number = 32 * mebibyte;
export const stateBytesMax: number = 64 * 1024;
/** Of the last payloads of all topics, which are held for entities that are announced later. */
export const lastPayloadsLengthMax: number = 16 * mebibyte;
export const topicsMax = 30_000;
export const availabilityTopicsMax = 16;
/** Of a name, a topic or a value. Home Assistant has the same limit for values. */
export const textLengthMax = 255;
export const templateLengthMax = 2_000;
/** Of the characters and items that one rendering reads and writes. */
export const templateWorkMax: number = mebibyte;
export const templatesMax = 2_000;
/** An `event` entity and a trigger report the same press within this time. */
export const pressPairMs = 1_000;
/** Of the presses that are remembered for that. */
export const pressesMax = 1_000;
