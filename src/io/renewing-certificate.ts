/** Lets a TLS server present a renewed certificate without a restart. */
import type { Server } from "node:tls";
import { because } from "../util/text/failure-reason.ts";
import { readCertificateFile } from "./credentials-file.ts";

/** Reads both files for each connection. While they are no pair, the server keeps its certificate, and warns once. */
export function renewing<S extends Server>(server: S, certFile: string, keyFile: string): S {
  let [current, warning] = ["", ""];
  server.prependListener("connection", () => {
    try {
      const [cert, key] = [readCertificateFile(certFile), readCertificateFile(keyFile)];
      if (cert + key !== current) server.setSecureContext({ cert, key });
      current = cert + key;
    } catch (cause) {
      const text = because(`${certFile} and ${keyFile} cannot replace the certificate`, cause);
      if (text !== warning) process.emitWarning(text);
      warning = text;
    }
  });
  return server;
}
