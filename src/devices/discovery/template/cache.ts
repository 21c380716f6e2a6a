/** Parses each distinct template once, and reports once that it cannot be read. */
import { CodecError } from "../../../util/errors.ts";
import { because } from "../../../util/text/failure-reason.ts";
import { templateLengthMax, templatesMax } from "../limits.ts";
import { parseTemplate, type Template } from "./template.ts";
import { quoted } from "./values.ts";

export class TemplateCache {
  readonly #report: (error: Error) => void;
  readonly #bySource = new Map<string, Template | string>();

  constructor(report: (error: Error) => void) {
    this.#report = report;
  }

  /** Returns the template, or else a sentence about the problem. */
  get(source: string, entity: string, variables: readonly string[] = []): Template | string {
    const key = `${variables.join()};${source.slice(0, templateLengthMax + 1)}`;
    let result = this.#bySource.get(key);
    if (result !== undefined) return result;
    try {
      result = parseTemplate(source, variables);
    } catch (cause) {
      result = because(`the template ${quoted(source)} cannot be read`, cause);
      this.#report(new CodecError(`${entity}: ${result}`, { details: { entity } }));
    }
    if (this.#bySource.size >= templatesMax) this.#bySource.clear();
    this.#bySource.set(key, result);
    return result;
  }
}
