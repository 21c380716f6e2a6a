/** Checks values in a worker, with a timeout. What it cannot check is left to the server. */
import { syntaxErrorOf } from "../json-text.ts";
import type { Problems } from "./draft.ts";

const startMsMax = 15_000;
const checkMsMax = 2_000;
const none: Problems = new Map();

let worker: Worker | undefined;
/** The last schema whose check has failed to finish. */
let slowSchema: string | undefined;
let previous: Promise<unknown> = Promise.resolve();

/** Never rejects. The checks finish in the order of their calls. */
export function check(json: string, schema: string | undefined): Promise<Problems> {
  const result = previous.then(() => checkNow(json, schema)).catch(() => none);
  previous = result;
  return result;
}

function checkNow(json: string, schema: string | undefined): Problems | Promise<Problems> {
  const syntaxError = syntaxErrorOf(json);
  if (syntaxError !== undefined) return new Map([["", `This is not JSON: ${syntaxError}`]]);
  if (schema === undefined || schema === slowSchema) return none;
  const running = (worker ??= new Worker("validate-worker.js", { type: "module" }));
  return new Promise((resolve) => {
    const listening = new AbortController();
    const finish = (problems: Problems): void => {
      clearTimeout(timer);
      listening.abort();
      resolve(problems);
    };
    const giveUp = (): void => {
      running.terminate();
      [worker, slowSchema] = [undefined, schema];
      finish(none);
    };
    let timer = setTimeout(giveUp, startMsMax);
    const onMessage = ({ data }: MessageEvent<Problems | "started">): void => {
      if (data !== "started") return finish(data);
      clearTimeout(timer);
      timer = setTimeout(giveUp, checkMsMax);
    };
    running.addEventListener("message", onMessage, { signal: listening.signal });
    running.addEventListener("error", giveUp, { signal: listening.signal });
    running.postMessage([json, schema]);
  });
}
