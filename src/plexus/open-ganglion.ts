/** Opens a transport by its URL, and loads only the code for that scheme. */

import type { Ganglion } from "../core/ganglion.ts";
import { type GanglionUrls, schemeOf, urlError } from "../ganglion/url.ts";
import { checkSockets } from "../io/check-sockets.ts";
import { wrongArgument } from "../util/checks/arguments.ts";
import { openable } from "./openable.ts";

type Kind = (typeof openable)[number];

/**
 * The options of `openGanglion`: one of `OpenPairOptions`, `OpenPubSubOptions` and so on. They omit
 * the addresses, which are in the URL.
 */
export type OpenOptions = Parameters<Kind["make"]>[1];

/** Maps each URL scheme to its transport. */
type Schemes = { readonly [Each in Kind as Each["schemes"][number]]: Each };

/** The ganglion that a URL opens, and the options that it accepts. */
interface Openable<Opened extends Ganglion, Options extends OpenOptions> {
  readonly ganglion: Opened;
  readonly options: Options;
}

/** Selects by scheme, if the compiler knows it: `pair://127.0.0.1:${port}` is enough. */
type OpenableOf<Url extends string> = Url extends `${infer Scheme extends keyof Schemes}:${string}`
  ? Openable<Awaited<ReturnType<Schemes[Scheme]["make"]>>, Parameters<Schemes[Scheme]["make"]>[1]>
  : Openable<Ganglion, OpenOptions>;

/**
 * Opens a ganglion (a transport) by its URL:
 *
 * - `pair://HOST:PORT`: connects to one peer over TCP. `pair://HOST:PORT?bind` listens for it. The
 *   default port is 5580. `*` as host listens on all interfaces.
 * - `pair+ipc:///PATH`, `pair+ipc:///PATH?bind`: the same over the Unix-domain socket `/PATH`. With two
 *   slashes the path is relative to the working directory. Write `?`, `#` and `%` in a path as `%3F`,
 *   `%23` and `%25`.
 * - `pubsub://HOST:PORT?peers=HOST:PORT,HOST:PORT`: publishes at the first address and subscribes to
 *   the peers. The default port is 5570; 0 selects any free port. `pubsub://?peers=HOST:PORT` only
 *   subscribes, and sends nothing.
 * - `pubsub+ipc:///PATH?peers=/PATH,/PATH`: the same over Unix-domain sockets. A comma separates peers,
 *   so the path of a peer cannot contain one.
 * - `multicast://`: reaches all programs that open the same URL; see
 *   `MulticastGanglion`. Optional parts:
 *   `multicast://239.255.0.0/16:PORT?interface=ADDRESS&key=FILE`. The default port is 5560. The
 *   interface is a name or an address. The file contains the group key in hexadecimal, and must be
 *   readable only by its owner. `bitsPerSecond=NUMBER` limits the rate, and `hops=NUMBER` is the TTL.
 * - `mesh://NAME`: finds the programs that open the same URL, and connects to each over TCP; see
 *   `MeshGanglion`. The name may be empty. Parameters: `peers=HOST,HOST:PORT` for other subnets,
 *   `interface=NAME`, `port=NUMBER`, `key=FILE` and `discovery=off`. A mesh and multicast stay on this
 *   machine unless they have a key, or the parameter `open`, which admits every host on the network.
 * - `mqtt://HOST:PORT`, `mqtts://HOST:PORT`: connects to an MQTT broker; see `MqttGanglion`. The default
 *   ports are 1883 and 8883. Parameters: `prefix=TOPIC`, `group=NAME` (a shared subscription), `qos=1`,
 *   `user=NAME&passwordFile=FILE`, `ca=FILE`, `cert=FILE&key=FILE`, `waitForServer`, `discover`,
 *   which reads the devices that announce themselves to Home Assistant, and `devices`, which also
 *   reads Tasmota, Shelly and iSpindel.
 * - `nats://HOST:PORT,HOST:PORT`: connects to one of these NATS servers; see `NatsGanglion`. The
 *   default port is 4222. Parameters: `prefix=SUBJECT` is prepended to all topics. Ganglia with the
 *   same `group=NAME` form a queue group and share the messages. `credentials=FILE` and `nkey=FILE`
 *   authenticate. `ca=FILE` names the certificate authority of the server, and `tls` requires TLS.
 *   `stream=NAME&service=NAME` sends and receives through a stream, which stores messages.
 *   With `waitForServer`, the promise stays pending until a server is reachable, instead of rejecting.
 *   On both brokers, `schemaBytesMax=N` limits the schema that a message carries.
 * - `ws://HOST:PORT/PATH`, `wss://…`: connects to a WebSocket server; see `WebSocketGanglion`. With
 *   `?bind` it is that server. Parameters: `tokenFile=FILE` and `ca=FILE`, and for a server
 *   `origins=ORIGIN,ORIGIN`, `hosts=HOST,HOST` and `cert=FILE&key=FILE`.
 *
 * `curve=FILE` encrypts pairs and pub/sub nodes with the keys in that file. `npx plexo keygen`
 * creates the file, which must be readable only by its owner; see `plexo/curve`.
 *
 * Every scheme accepts `segment=LABEL` (see `Ganglion.segment`) and `echoGuardMs=NUMBER`. Pairs,
 * pub/sub, multicast, MQTT and WebSocket servers accept `messageBytesMax=NUMBER`. Pub/sub also accepts
 * `queueBytesMax`, `queueBytesTotalMax`, `subscribersMax`, `subscriptionsMax` and `prefixBytesMax`.
 * A parameter overrides the option with the same name.
 *
 * @throws {UsageError} if the URL is malformed, or its scheme, a parameter or an option is unknown.
 *   In a browser it throws for anything but a WebSocket client.
 * @throws {TransportError} if the operating system refuses, for example because the port is in use.
 */
export async function openGanglion<Url extends string>(
  url: Url,
  options?: OpenableOf<Url>["options"],
): Promise<OpenableOf<Url>["ganglion"]>;
export async function openGanglion(given: string, options: OpenOptions = {}): Promise<Ganglion> {
  if (typeof given !== "string") {
    throw wrongArgument("the URL given to openGanglion", given, "a string");
  }
  const ganglion = await makeGanglion(given, options);
  try {
    await ganglion.opened;
  } catch (cause) {
    // The ganglion may already be connecting to its peers.
    await ganglion.close();
    throw cause;
  }
  return ganglion;
}

/** @internal Like `openGanglion`, but does not wait until the ganglion is open. */
export async function makeGanglion(
  given: string,
  options: OpenOptions,
): ReturnType<GanglionUrls["make"]> {
  const url = given.trim();
  const kind = kindOf(url);
  if (kind.worksInBrowsers !== true) checkSockets(schemeOf(url));
  return await kind.make(url, options);
}

function kindOf(url: string): GanglionUrls {
  const scheme = schemeOf(url);
  const kinds: readonly GanglionUrls[] = openable;
  const kind = kinds.find(({ schemes }) => schemes.includes(scheme));
  if (kind !== undefined) return kind;
  const known = kinds.flatMap(({ schemes }) => schemes.map((each) => `${each}://`));
  throw urlError(url, `it must begin with one of ${known.join(", ")}`);
}
