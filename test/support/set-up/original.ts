/** Installs the original plexo, for Python, from PyPI. */
import { installFromDebian, mayInstallFromDebian } from "./debian.ts";
import { runs } from "./process.ts";
import { type PythonEnvironment, setUpPythonEnvironment } from "./python-environment.ts";

/** @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails. */
export function setUpOriginal(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment(
    "original",
    `
import importlib.metadata, platform, zmq
import plexo.codec.json_codec, plexo.ganglion.tcp_pair, plexo.ganglion.tcp_pubsub
import podping_schemas.org.podcastindex.podping.hivewriter.podping_hive_transaction
print("pyplexo", importlib.metadata.version("plexo"), "on Python", platform.python_version(),
      "with pyzmq", zmq.pyzmq_version(), "and libzmq", zmq.zmq_version())
`,
  );
}

/**
 * Installs it with a pyzmq that supports EPGM, unlike the wheels on PyPI.
 * @param python A Python that has such a pyzmq.
 * @throws {MissingPeer} (rejects) like `setUpOriginal`.
 */
export async function setUpOriginalWithEpgm(python: string): Promise<PythonEnvironment> {
  const makesEnvironments = await runs(python, ["-c", "import ensurepip"]);
  // Debian has this module in a separate package.
  if (!makesEnvironments && (await mayInstallFromDebian())) {
    await installFromDebian(["python3-venv"]);
  }
  return await setUpPythonEnvironment(
    "original-epgm",
    `
import importlib.metadata, platform, zmq
import plexo.ganglion.plexo_multicast
assert zmq.has("pgm")
print("pyplexo", importlib.metadata.version("plexo"), "on Python", platform.python_version(),
      "with pyzmq", zmq.pyzmq_version(), "and libzmq", zmq.zmq_version(), "with EPGM")
`,
    { packagesOf: "original", system: { python, packages: ["pyzmq"] } },
  );
}
