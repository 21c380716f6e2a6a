export const numberClasses: ReadonlyMap<string, readonly (string | undefined)[] | undefined> = new Map([["temperature", ["°C", "°F", "K"]]]);
export const binaryClasses: readonly string[] = ["door"];
export function stateClassesOf(_deviceClass: string | undefined): readonly string[] { return ["measurement"]; }
