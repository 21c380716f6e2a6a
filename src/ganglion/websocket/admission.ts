/** Takes a new connection from the upgrade to its session: reads the hello, and authorizes it. */

import { formatAddress } from "../../io/address.ts";
import { systemClock } from "../../io/clock.ts";
import type { FrameSocket, FrameSocketEvents } from "../../io/websocket.ts";
import { isSameSecret, type UpgradeRequest } from "../../io/websocket-listener.ts";
import {
  clientNoticeShape,
  closeCodes,
  expiredLoginReason,
  type Hello,
  helloShape,
  readJson,
} from "../../protocol/websocket/handshake.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { PeerError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { type ClientSession, closeSoon } from "./client-session.ts";
import { loginFor, otherUserReason } from "./login.ts";
import { Grant } from "./permissions.ts";
import type { WebSocketServerOptions } from "./server-options.ts";

export interface AdmissionOwner<User> {
  /** @returns The session for an authorized client; undefined if the server is full. */
  sessionFor(hello: Hello, grant: Grant<User>): ClientSession<User> | undefined;
  refused(remote: string, why: string): void;
  /** `authorize` has thrown, or returned malformed permissions. */
  failed(remote: string, cause: unknown): void;
}

/** The time for the hello and for `authorize`. */
const admissionMsMax = 10_000;
/** Beyond this many connections without a session, the oldest ends. */
const pendingMax = 1_024;
/** The secret keeps others out of a session, so it must not be guessable. */
const secretLengthMin = 32;

/** Ends a connection that has no session yet. */
type Reject = (code: number, why: string) => void;

export class Admission<User> {
  readonly #owner: AdmissionOwner<User>;
  readonly #options: WebSocketServerOptions<User>;
  readonly #pending = new Set<Reject>();

  constructor(owner: AdmissionOwner<User>, options: WebSocketServerOptions<User>) {
    this.#owner = owner;
    this.#options = options;
  }

  accept(upgrade: UpgradeRequest, start: (events: FrameSocketEvents) => FrameSocket): void {
    const remote = remoteOf(upgrade);
    // Released after the hello, because the handlers below live as long as the connection.
    let request: UpgradeRequest | undefined = upgrade;
    let session: ClientSession<User> | undefined;
    const finish = (): boolean => {
      timer.cancel();
      return this.#pending.delete(reject);
    };
    const reject: Reject = (code, why) => {
      finish();
      closeSoon(socket, code, why);
      if (code !== closeCodes.goingAway && code !== closeCodes.serverError)
        this.#owner.refused(remote, why);
    };
    const admit = async (frame: Uint8Array | string): Promise<void> => {
      const first = request;
      request = undefined;
      if (typeof frame !== "string" || first === undefined)
        throw new PeerError("data before the welcome");
      const hello = readJson<Hello>(frame, { ...helloShape, ...clientNoticeShape });
      if (hello.secret.length < secretLengthMin) throw new PeerError("a secret that is too short");
      const grant = await grantFor(this.#options, first, hello.token);
      if (!this.#pending.has(reject)) return;
      if (typeof grant === "string") return reject(closeCodes.refused, grant);
      if (
        hello.login !== undefined &&
        hello.login !== loginFor(hello.secret, grant.user, hello.token)
      )
        return reject(closeCodes.refused, otherUserReason);
      session = this.#owner.sessionFor(hello, grant);
      if (session === undefined) return reject(closeCodes.busy, "too many clients (clientsMax)");
      finish();
      session.grant = grant;
      session.connect(socket, remote, hello);
    };
    const failed = (cause: unknown): void => {
      if (!this.#pending.has(reject)) return;
      if (cause instanceof PeerError)
        return reject(closeCodes.malformed, because("malformed data", cause));
      this.#owner.failed(remote, cause);
      reject(closeCodes.serverError, "the server failed to authorize the client");
    };
    const socket = start({
      received: (frame) => (session ? session.receive(frame) : void admit(frame).catch(failed)),
      closed: (code, reason) => (finish() ? undefined : session?.closed(code, reason)),
    });
    // The listener keeps the process alive while that is wanted.
    socket.setReferenced(false);
    const timer = systemClock.startTimer(admissionMsMax, () => {
      reject(closeCodes.dropped, request ? "no hello arrived in time" : "authorize took too long");
    });
    timer.unref();
    evictOldest(this.#pending.add(reject), pendingMax, (oldest) => {
      oldest(closeCodes.busy, "too many clients are connecting");
    });
  }

  close(): void {
    for (const reject of [...this.#pending]) reject(closeCodes.goingAway, "the server is closing");
  }
}

/** @returns The permissions, or the reason for a refusal. */
export async function grantFor<User>(
  { token, authorize }: Pick<WebSocketServerOptions<User>, "token" | "authorize">,
  request: UpgradeRequest,
  given: string | undefined,
): Promise<Grant<User> | string> {
  if (token !== undefined && given === undefined) return "a token is required";
  if (token !== undefined && !isSameSecret(token, given ?? "")) return "the token is wrong";
  // Browsers always send an origin, and a page cannot remove it.
  if (authorize === undefined) return Grant.all(request.headers.origin === undefined);
  const permissions: unknown = await authorize(request, given);
  if (!permissions) return "not authorized";
  if (typeof permissions === "object") {
    const grant = new Grant<User>(permissions, true);
    return grant.hasExpired ? expiredLoginReason : grant;
  }
  throw new TypeError(
    "authorize must return permissions such as { receive: [Temperature] }, or false",
  );
}

export function remoteOf({ socket }: UpgradeRequest): string {
  const host = socket.remoteAddress?.replace(/^::ffff:/, "") ?? "unknown";
  return formatAddress({ host, port: socket.remotePort ?? 0 });
}
