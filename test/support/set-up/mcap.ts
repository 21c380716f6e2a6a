/** Installs the MCAP reader for Python from PyPI. */
import { type PythonEnvironment, setUpPythonEnvironment } from "./python-environment.ts";

/** @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails. */
export function setUpMcap(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment("mcap", "import mcap.reader; print('mcap')");
}
