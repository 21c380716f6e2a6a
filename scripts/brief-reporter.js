/**
 * A vitest reporter that shows the progress, the failures and the totals, but no line for what passed.
 * It counts the long tests that a run leaves out separately from skipped tests.
 */
import { DefaultReporter } from "vitest/node";

/** @typedef {import("vitest").RunnerTask} Task */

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
    if (this.#leavesOutLongTests()) {
      this.log(" This run leaves out the long tests. The summary says how to run them.\n");
    }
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

  /**
   * @override
   * @param {import("vitest").RunnerTestFile[]} files
   * @param {unknown[]} errors
   * @param {number} leakCount
   */
  reportTestSummary(files, errors, leakCount) {
    const longTests = this.#leavesOutLongTests() ? files.flatMap(longTestsIn) : [];
    if (longTests.length === 0) {
      super.reportTestSummary(files, errors, leakCount);
      return;
    }
    super.reportTestSummary(withoutLongTests(files), errors, leakCount);
    const projects = new Set(longTests.map(({ file }) => file.projectName));
    const options = [...projects].flatMap((name) => (name ? ["--project", name] : []));
    this.log(
      `   Left out  ${longTests.length} long tests, to keep this run short. To include them:`,
    );
    this.log(`             ${["npx vitest run", ...options].join(" ")}\n`);
  }

  #leavesOutLongTests() {
    return this.ctx.config.tagsFilter?.includes("!long") === true;
  }
}

/**
 * @param {Task} task
 * @returns {Task[]}
 */
function longTestsIn(task) {
  if (task.type === "suite") return task.tasks.flatMap(longTestsIn);
  return task.tags?.includes("long") ? [task] : [];
}

/**
 * Returns copies of the tasks without the long tests, and without the files and suites that have no others.
 * @template {Task} T
 * @param {readonly T[]} tasks
 * @returns {T[]}
 */
function withoutLongTests(tasks) {
  return tasks.flatMap((task) => {
    if (task.type !== "suite") return task.tags?.includes("long") ? [] : [task];
    const remaining = withoutLongTests(task.tasks);
    const isLeftOut = remaining.length === 0 && task.result?.state !== "fail";
    return isLeftOut ? [] : [{ ...task, tasks: remaining }];
  });
}
