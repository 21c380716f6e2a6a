/** Finds the end of a JSON object or array that spans several lines. `JSON.parse` judges the rest. */
import { Buffer } from "node:buffer";
import { type Line, lineBytesMax, lineError } from "./lines.ts";

export class IndentedValue {
  readonly firstNumber: number;
  readonly #lines: string[] = [];
  #byteCount = 0;
  #depth = 0;
  #lastCharacter = "[";
  #isBroken = false;

  constructor(first: Line) {
    this.firstNumber = first.number;
    this.add(first);
  }

  /** False once the value is complete, or no further line can make it valid. */
  get isOpen(): boolean {
    return this.#depth > 0 && !this.#isBroken;
  }

  get text(): string {
    return this.#lines.join("\n");
  }

  get place(): string {
    const lastNumber = this.firstNumber + this.#lines.length - 1;
    return lastNumber === this.firstNumber
      ? `line ${lastNumber}`
      : `lines ${this.firstNumber} to ${lastNumber}`;
  }

  /** @throws {CodecError} if the value becomes longer than a line may be. */
  add({ text }: Line): void {
    this.#byteCount += Buffer.byteLength(text) + 1;
    if (this.#byteCount > lineBytesMax + 1)
      throw lineError(this.firstNumber, `the value has more than ${lineBytesMax} bytes`);
    this.#lines.push(text);
    const content = text.trim();
    if (content === "") return;
    // Otherwise one truncated line would swallow the rest of a stream.
    const isSeparated = "{[,:".includes(this.#lastCharacter) || /^[}\],:]/.test(content);
    const endsInString = this.#countBrackets(content);
    this.#isBroken = !isSeparated || endsInString;
    this.#lastCharacter = content.slice(-1);
  }

  /** @returns Whether the line ends inside a string. */
  #countBrackets(line: string): boolean {
    let isInString = false;
    for (let index = 0; index < line.length; index++) {
      const character = line[index];
      if (character === '"') isInString = !isInString;
      else if (isInString) index += character === "\\" ? 1 : 0;
      else if (character === "{" || character === "[") this.#depth += 1;
      else if (character === "}" || character === "]") this.#depth -= 1;
    }
    return isInString;
  }
}
