/** Installs nats-py, the NATS client for Python, from PyPI. */
import { type PythonEnvironment, setUpPythonEnvironment } from "./python-environment.ts";

/** @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails. */
export function setUpNatsPy(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment(
    "nats-py",
    `import importlib.metadata, nats; print("nats-py", importlib.metadata.version("nats-py"))`,
  );
}
