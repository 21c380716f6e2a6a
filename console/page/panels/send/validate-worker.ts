/** A worker that checks values. A schema is another program's, and may take forever. */
import { problemsOf } from "./validate.ts";

addEventListener("message", ({ data: [json, schema] }: MessageEvent<[string, string]>) => {
  postMessage("started");
  postMessage(problemsOf(json, schema));
});
