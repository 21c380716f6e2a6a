/** Asks another process, which answers each Foo with a Bar. Start it before or after responder. */
import { randomUUID } from "node:crypto";
import { Plexus } from "plexo";
import { Foo, Hello } from "./foo-bar.ts";

const url = process.argv[2] ?? "pair://127.0.0.1:5580";
await using plexus = await Plexus.open(url);
console.log(`sending Foos over ${url}`);
for (let number = 1; number <= 3; number += 1) {
  const { node_id } = await plexus.ask(Hello, new Foo("hello", randomUUID(), number, "sender"), {
    // The Python original can answer, too: it knows no questions, only the two messages.
    match: (bar, foo) => bar.foo_message_id === foo.message_id,
    // Leaves time to start the responder.
    timeoutMs: 60_000,
  });
  console.log(`Foo ${number} was answered by ${node_id}`);
}
