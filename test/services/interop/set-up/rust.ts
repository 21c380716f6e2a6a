/** A peer in Rust with libzmq sockets and Cap'n Proto envelopes, built here from crates.io. */
import { cpSync, existsSync } from "node:fs";
import { homedir } from "node:os";
import { isAbsolute, resolve } from "node:path";
import process from "node:process";
import { installFromDebian, mayInstallFromDebian } from "../../../support/set-up/debian.ts";
import { MissingPeer } from "../../../support/set-up/missing-peer.ts";
import { run, runs } from "../../../support/set-up/process.ts";
import type { Peer } from "../peer.ts";

/** Built from a copy, because cargo writes a file beside the manifest, and a changed folder means a new build of plexo. */
const source = ".cache/interop/rust-source";
const target = resolve(".cache/interop/rust");
const program = `${target}/debug/plexo-peer`;
/** The minimum in the manifest. */
const minorVersionMin = 85;
const libzmq = "libzmq.so.5";

/** @throws {MissingPeer} (rejects) if a Rust or C++ compiler is missing, or the build fails. */
export async function setUpRust(): Promise<Peer> {
  const cargo = await findCargo();
  const linkOptions = (await hasSystemLibzmq()) ? await systemLibzmqOptions(cargo) : [];
  cpSync("test/services/interop/peers/rust", source, { recursive: true, preserveTimestamps: true });
  const args = ["build", "--manifest-path", `${source}/Cargo.toml`, "--target-dir", target];
  if (!existsSync(program)) console.log(`building the peer in Rust in ${target}, once`);
  try {
    await run(cargo, [...args, ...linkOptions]);
  } catch (cause) {
    // Probably there is no network.
    throw new MissingPeer(`it cannot be built: ${String(cause)}`, { cause });
  }
  const version = await run(program, ["version"]);
  return {
    name: "rust",
    description: `crates zmq, with ${version.trim()}, and capnp`,
    command: (name) => [program, name],
  };
}

/** Whether the linker finds a libzmq. On Debian it is installed if necessary. */
async function hasSystemLibzmq(): Promise<boolean> {
  const isFound = async (): Promise<boolean> =>
    isAbsolute(await run("c++", [`-print-file-name=${libzmq}`]));
  if (await isFound()) return true;
  if (await mayInstallFromDebian()) await installFromDebian(["libzmq5"]);
  return await isFound();
}

/**
 * Replaces the build script of the crate `zmq-sys`, which needs two minutes of CPU time to compile its own
 * libzmq.
 */
async function systemLibzmqOptions(cargo: string): Promise<readonly string[]> {
  const host = /^host: (\S+)$/m.exec(await run(cargo, ["-vV"]))?.[1];
  return ["--config", `target.${host}.zmq.rustc-link-lib=["dylib:+verbatim=${libzmq}"]`];
}

/** Finds a cargo that is new enough, and makes sure that there is a C++ compiler. */
async function findCargo(): Promise<string> {
  const cargo = await usableCargo();
  if (cargo !== undefined && (await hasCompiler())) return cargo;
  if (process.env["CARGO"] === undefined && (await mayInstallFromDebian())) {
    if (!(await hasCompiler())) await installFromDebian(["g++"]);
    // Some releases of Debian have a newer `cargo-web`, for their browsers.
    for (const name of ["cargo-web", "cargo"]) {
      if ((await usableCargo()) === undefined) await installFromDebian([name]);
    }
    const installed = await usableCargo();
    if (installed !== undefined && (await hasCompiler())) return installed;
  }
  throw new MissingPeer(
    `it is built by cargo 1.${minorVersionMin} or later, and a C++ compiler (c++) for the libzmq ` +
      "that it brings along. Install both, on Debian as root by: apt-get install g++ cargo-web, or " +
      "cargo where that is new enough; or name a cargo: CARGO=/path/to/cargo npm run interop",
  );
}

async function usableCargo(): Promise<string | undefined> {
  const named = process.env["CARGO"];
  // rustup installs it here, which is not in the path of every shell.
  const names = named === undefined ? ["cargo", `${homedir()}/.cargo/bin/cargo`] : [named];
  for (const name of names) {
    const text = await run(name, ["--version"]).catch(() => "");
    const minorVersion = Number(/^cargo 1\.(\d+)\./.exec(text)?.[1]);
    if (minorVersion >= minorVersionMin) return name;
  }
  return undefined;
}

function hasCompiler(): Promise<boolean> {
  return runs("c++", ["--version"]);
}
