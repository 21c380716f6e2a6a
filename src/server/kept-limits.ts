/** A bridge keeps the values of all devices: as many as a subscriber holds of one type. */
export const keptByBridge = { keysMax: 100_000, bytesMax: 134_217_728 } as const;
