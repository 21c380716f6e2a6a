/** Missing from the TypeScript `lib` in use; Node 20 has it. */
interface WellFormable {
  isWellFormed(): boolean;
}

/** Whether `text` can be encoded in UTF-8, which cannot represent a lone surrogate. */
export function isWellFormed(text: string): boolean {
  return (text as string & WellFormable).isWellFormed();
}
