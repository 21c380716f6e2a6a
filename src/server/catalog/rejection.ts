/** The errors of the catalog. Each adapter turns the code into its own status or exit code. */

export type RejectionCode =
  /** The type refuses the value. */
  | "invalid"
  /** The value would mean something else to its readers. */
  | "conflict"
  /** The given key does not suit the value. */
  | "malformed"
  /** The topic's codec cannot be converted from or to JSON. */
  | "unsupported"
  | "busy";

/** Nothing was sent or stored. */
export class Rejection extends Error {
  readonly code: RejectionCode;
  /** The refused parts of the value, by JSON pointer. */
  readonly errors: readonly { readonly pointer: string; readonly detail: string }[] | undefined;

  constructor(code: RejectionCode, message: string, errors?: Rejection["errors"]) {
    super(message);
    this.code = code;
    this.errors = errors;
  }
}
