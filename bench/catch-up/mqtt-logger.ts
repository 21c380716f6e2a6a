/** `node mqtt-logger.js URL TOPIC FILE COUNT`: appends that many messages of a persistent session to a file, and prints the time. */
import { createWriteStream } from "node:fs";
import process from "node:process";
import { connect } from "mqtt";

const [url = "", topic = "", path = "", count = ""] = process.argv.slice(2);
const log = createWriteStream(path, { flags: "a" });
const client = connect(url, { clientId: topic, clean: false });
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
