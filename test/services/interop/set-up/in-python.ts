/** A peer whose programs are in Python. */
import { resolve } from "node:path";
import type { PythonEnvironment } from "../../../support/set-up/python-environment.ts";
import type { Peer } from "../peer.ts";

/**
 * Creates a peer whose programs are in `test/services/interop/peers/NAME`.
 * @param remark An addition to its description.
 */
export function peerInPython(
  name: Peer["name"],
  { python, description }: PythonEnvironment,
  remark?: string,
): Peer {
  const programs = resolve(`test/services/interop/peers/${name}`);
  return {
    name,
    description: remark === undefined ? description : `${description}, ${remark}`,
    // -B: writes no compiled files beside the sources.
    command: (program) => [python, "-B", `${programs}/${program}.py`],
  };
}
