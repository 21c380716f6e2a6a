/** Certificates for a test, made by openssl. They are valid for a day. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface Certificates extends Disposable {
  /** The certificate of the authority that has signed the others. */
  readonly caFile: string;
  /** For a server that is connected to as `localhost`. */
  readonly named: Certificate;
  /** For a server that is connected to as `127.0.0.1`. */
  readonly addressed: Certificate;
  readonly client: Certificate;
}

interface Certificate {
  readonly certFile: string;
  readonly keyFile: string;
}

export function makeCertificates(): Certificates {
  const folder = mkdtempSync(join(tmpdir(), "plexo-certificates-"));
  const path = (name: string): string => join(folder, name);
  const openssl = (...args: readonly string[]): void => {
    execFileSync("openssl", args, { cwd: folder, stdio: ["ignore", "ignore", "pipe"] });
  };
  const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  openssl("req", "-x509", ...newKey, "-keyout", "ca.key", "-out", "ca.pem", "-subj", "/CN=ca");
  const issue = (name: string, owner: string): Certificate => {
    writeFileSync(path("owner"), `subjectAltName = ${owner}\n`);
    openssl(
      "req",
      "-new",
      ...newKey,
      "-keyout",
      `${name}.key`,
      "-out",
      `${name}.csr`,
      "-subj",
      `/CN=${name}`,
    );
    const signed = ["-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-days", "1"];
    openssl(
      "x509",
      "-req",
      "-in",
      `${name}.csr`,
      ...signed,
      "-extfile",
      "owner",
      "-out",
      `${name}.pem`,
    );
    return { certFile: path(`${name}.pem`), keyFile: path(`${name}.key`) };
  };
  return {
    caFile: path("ca.pem"),
    // One certificate for both would fit whichever of them the client compares.
    named: issue("named", "DNS:localhost"),
    addressed: issue("addressed", "IP:127.0.0.1"),
    client: issue("client", "DNS:client.example"),
    [Symbol.dispose]: () => rmSync(folder, { recursive: true }),
  };
}
