/** Installs the libraries of plexo_connect from PyPI. The package itself runs from its sources. */
import { resolve } from "node:path";
import { type PythonEnvironment, setUpPythonEnvironment } from "./python-environment.ts";

/** The environment variables with which a Python program finds plexo_connect. */
export const pythonClientEnv: { readonly PYTHONPATH: string } = {
  PYTHONPATH: resolve("clients/python/src"),
};

/** @throws {MissingPeer} (rejects) if no suitable Python is available, or the installation fails. */
export function setUpPythonClient(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment(
    "python-client",
    `
import platform, pydantic, websockets
print(f"Python {platform.python_version()}, pydantic {pydantic.VERSION}, websockets {websockets.__version__}")
`,
  );
}

/** Like `setUpPythonClient`, with protoc, and the libraries for Protocol Buffers and for the tests' codecs. */
export function setUpPythonFormats(): Promise<PythonEnvironment> {
  return setUpPythonEnvironment(
    "python-formats",
    `
import capnp, cbor2, google.protobuf, grpc_tools, msgpack, pydantic, websockets
print(f"protobuf {google.protobuf.__version__}, pycapnp {capnp.__version__}")
`,
  );
}
