/**
 * A change id names a kept value by its author and that author's number for it: `author.number`.
 *
 * A client is another sender at each server process, so a value that it restores or repeats there has
 * a new message id. Its change id stays the same, and tells a handler that it has got the value before.
 */

export interface Change {
  readonly author: string;
  /** Grows with each change of the author. */
  readonly number: number;
}

export function changeIdOf(author: string, number: number): string {
  return `${author}.${number}`;
}

/** Undefined if there is no id, or if it is malformed. */
export function changeOf(id: string | undefined): Change | undefined {
  if (id === undefined) return undefined;
  const [, author, number] = /^([\w+/]{1,32})\.(\d{1,16})$/.exec(id) ?? [];
  return author === undefined ? undefined : { author, number: Number(number) };
}
