/** The job of an idle program. */
export interface QuietJob {
  readonly role: "plexo" | "bare";
  /** The port of the network, which no other program uses. */
  readonly port: number;
  readonly index: number;
  /** For plexo. Default: multicast on `port`. */
  readonly url?: string;
}

export function urlOf(port: number): string {
  return `multicast://239.255.0.0/16:${port}?interface=127.0.0.1`;
}
