/** A vitest reporter that shows the progress, the failures and the totals, but no line for what passed. */
import { DefaultReporter } from "vitest/node";

/** Without a terminal, the progress is a line after this many test files. */
const filesPerLine = 50;

export class BriefReporter extends DefaultReporter {
  #fileCount = 0;
  #endedCount = 0;

  /**
   * @override
   * @param {readonly import("vitest/node").TestSpecification[]} specifications
   */
  onTestRunStart(specifications) {
    this.#fileCount = specifications.length;
    this.#endedCount = 0;
    super.onTestRunStart(specifications);
  }

  /**
   * @override
   * @param {import("vitest/node").TestModule} module
   */
  printTestModule(module) {
    if (module.state() === "failed" || this.#fileCount === 1) super.printTestModule(module);
    this.#endedCount += 1;
    if (this.isTTY || this.#endedCount % filesPerLine !== 0) return;
    this.log(` ${this.#endedCount} of ${this.#fileCount} test files`);
  }
}
