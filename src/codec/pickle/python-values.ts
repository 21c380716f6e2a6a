/**
 * The Python values in a parsed pickle, before a shape is applied. Strings, bytes, booleans, null,
 * numbers and lists (arrays) are plain JavaScript values; an int beyond 2^53 is a bigint.
 */

export class Tuple {
  readonly items: readonly unknown[];
  constructor(items: readonly unknown[]) {
    this.items = items;
  }
}

export class PythonSet {
  readonly members: unknown[];
  constructor(members: unknown[]) {
    this.members = members;
  }
}

export class Dict {
  /** Keys and values, alternating. Of equal keys, the last one counts. */
  readonly items: unknown[];
  constructor(items: unknown[] = []) {
    this.items = items;
  }
}

/** The name of a class. */
export class Global {
  /** "module:Class", as `uuid:UUID`. */
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
}

/** The result of calling a class in Python. Nothing is called here. */
export class Instance {
  readonly name: string;
  readonly parameters: readonly unknown[];
  /** The attributes; undefined until the pickle sets them. */
  state: unknown;
  constructor(name: string, parameters: readonly unknown[]) {
    this.name = name;
    this.parameters = parameters;
  }
}
