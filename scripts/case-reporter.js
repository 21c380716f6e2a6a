/**
 * A vitest reporter that writes a report to the file that the environment variable CASE_REPORT names,
 * if it is set. The report has a case for each test that ran, and one for each other failure.
 */
import { writeReport } from "./reports.js";

/** @type {import("vitest/node").Reporter} */
export const caseReporter = {
  onTestRunEnd(modules, unhandledErrors) {
    const cases = modules.flatMap(casesOfModule);
    for (const error of unhandledErrors) {
      cases.push({ name: "outside the tests", ok: false, detail: withCauses(error) });
    }
    writeReport(cases);
  },
};

/**
 * Returns the cases of a test file. Skipped tests are left out, since they neither passed nor failed. One that
 * has not ended has failed: the process that ran its file has died.
 * @param {import("vitest/node").TestModule} module
 * @returns {import("./reports.js").Case[]}
 */
function casesOfModule(module) {
  const name = module.relativeModuleId;
  const tests = [...module.children.allTests()].flatMap((test) => {
    const { state, errors } = test.result();
    if (state === "skipped") return [];
    const detail = state === "pending" ? "has not ended" : firstLine(errors?.[0]);
    return { name: `${name}: ${test.fullName}`, ok: state === "passed", detail };
  });
  // Errors outside the tests: while the file was loaded, or in a hook.
  const own = module.errors().map((error) => ({ name, ok: false, detail: firstLine(error) }));
  return [...tests, ...own];
}

/**
 * Returns what an error and its causes say: that of a process that has died says so only in its cause.
 * @param {import("vitest").SerializedError} error
 * @returns {string}
 */
function withCauses(error) {
  const { cause } = error;
  return cause === undefined ? firstLine(error) : `${firstLine(error)} ${withCauses(cause)}`;
}

/** @param {{ readonly message: string } | undefined} error */
function firstLine(error) {
  return error?.message.split("\n")[0] ?? "";
}
