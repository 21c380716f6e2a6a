/** Python programs with protoc and the libraries of the other formats, in a folder of their own. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import process from "node:process";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { onTestFinished } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import { run } from "../../support/set-up/process.ts";
import { pythonClientEnv, setUpPythonFormats } from "../../support/set-up/python-client.ts";

export async function openPython() {
  const [{ python }, path] = [await setUpPythonFormats(), makeFolder()];
  const main = resolve("dist/cli/main.js");
  chmodSync(main, 0o755);
  symlinkSync(main, path("plexo"));
  const cwd = path(".");
  const PATH = `${cwd}${delimiter}${process.env["PATH"]}`;
  const env = { ...process.env, ...pythonClientEnv, PATH };
  return {
    path,
    /** Writes `NAME_pb2.py`. @returns TypeScript's codec for a message of the file. */
    compile: async (name: string, proto: string) => {
      writeFileSync(path(`${name}.proto`), proto);
      const outputs = ["--python_out=.", "--include_imports", `--descriptor_set_out=${name}.binpb`];
      await run(python, ["-m", "grpc_tools.protoc", "-I.", ...outputs, `${name}.proto`], { cwd });
      const descriptorSet = readFileSync(path(`${name}.binpb`));
      return (typeName: string) => protobufCodec(messageSchema({ typeName, descriptorSet }));
    },
    start(...args: string[]) {
      const child = spawn(python, ["-Bu", ...args], { cwd, env });
      const closed = once(child, "close");
      onTestFinished(async () => void (child.kill("SIGKILL") && (await closed)));
      const output = { stdout: "", stderr: "" };
      for (const name of ["stdout", "stderr"] as const)
        child[name].on("data", (text) => (output[name] += text));
      return {
        output,
        /** Resolves with the printed lines. */
        async ended(): Promise<string[]> {
          if ((await closed)[0] !== 0) throw new Error(output.stderr);
          return output.stdout.trimEnd().split("\n");
        },
      };
    },
  };
}
