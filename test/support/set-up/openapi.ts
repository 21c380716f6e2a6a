/** Installs a generator of Python clients, a validator of OpenAPI and mypy from PyPI. */
import { type PythonEnvironment, setUpPythonEnvironment } from "./python-environment.ts";

/** @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails. */
export function setUpOpenApi(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment(
    "openapi",
    "import openapi_python_client as it; print(it.__version__)",
  );
}
