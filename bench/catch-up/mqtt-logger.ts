/** `node mqtt-logger.js URL TOPIC FILE COUNT`: appends that many messages of a persistent session to a file, and prints the time. */
import { createWriteStream } from "node:fs";
import { Socket } from "node:net";
import process from "node:process";
import { connect } from "mqtt";

const [url = "", topic = "", path = "", count = ""] = process.argv.slice(2);
const log = createWriteStream(path, { flags: "a" });
// With MQTT 3, mosquitto would have only 20 messages in flight.
const properties = { sessionExpiryInterval: 3_600, receiveMaximum: 1_000 };
const client = connect(url, { clientId: topic, clean: false, protocolVersion: 5, properties });
if (client.stream instanceof Socket) client.stream.setNoDelay();
let remaining = Number(count);

function endIfComplete(): void {
  if (remaining > 0) return;
  console.log(Date.now());
  log.end();
  client.end();
}

client.on("message", (_, payload) => {
  log.write(`${Date.now()} ${payload.toString()}\n`);
  remaining--;
  endIfComplete();
});
client.on("connect", ({ sessionPresent }) => {
  if (!sessionPresent) client.subscribe(topic, { qos: 1 }, endIfComplete);
});
