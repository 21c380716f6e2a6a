/** Installs paho, Python's usual MQTT client, from PyPI. */
import { type PythonEnvironment, setUpPythonEnvironment } from "./python-environment.ts";

/** @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails. */
export function setUpPaho(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment("paho", `import paho.mqtt; print("paho", paho.mqtt.__version__)`);
}
