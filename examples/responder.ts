/** Answers each Foo from another process with a Bar. Start it before or after sender. */
import { openGanglion, Plexus } from "plexo";
import { Bar, Hello } from "./foo-bar.ts";

const url = process.argv[2] ?? "pair://127.0.0.1:5580?bind";
const plexus = new Plexus();
const handler = plexus.answer(Hello, ({ message, message_id, message_num, node_id }) => {
  console.log(`got Foo ${message_num} from ${node_id}: ${message}`);
  return new Bar(message_id, "responder");
});
// A sender with `match` waits only briefly for a new peer to offer a handler, so connect last.
await handler.ready;
plexus.infuse(await openGanglion(url));
console.log(`waiting for Foos over ${url}`);
