/**
 * A libzmq PAIR in its own process, so that a test can stop it. It connects to the given endpoint,
 * sends the given message (in hex), and prints each received message in hex on a line.
 */
import process from "node:process";
import { Pair } from "zeromq";

const [endpoint = "", messageHex = ""] = process.argv.slice(2);
const pair = new Pair({ linger: 0 });
pair.connect(endpoint);
await pair.send(Buffer.from(messageHex, "hex"));
for await (const [frame] of pair) console.log(frame?.toString("hex"));
