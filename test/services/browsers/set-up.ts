/** Installs the browsers if necessary, before several workers would do so at once. */
import { setUpBrowser } from "../../support/set-up/browsers.ts";
import { run } from "../../support/set-up/process.ts";

export default async function setUp(): Promise<void> {
  for (const name of ["chromium", "firefox"] as const) {
    const file = await setUpBrowser(name);
    console.log(`${(await run(file, ["--version"])).trim()}: ${file}`);
  }
}
