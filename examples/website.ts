/** An HTTP server that asks the storehouse: `node build/examples/website.js [PORT] [URL]`. */
import Fastify from "fastify";
import { NoAnswerError, Plexus } from "plexo";
import { Count } from "./stock.ts";

const [port = "8080", url = "mesh://"] = process.argv.slice(2);
const plexus = await Plexus.open(url);
const server = Fastify();

server.get<{ Params: { tank: string } }>("/tanks/:tank", async ({ params }, reply) => {
  try {
    return await plexus.ask(Count, { tank: params.tank }, { timeoutMs: 2_000 });
  } catch (error) {
    if (Count.failedWith(error)) {
      return reply.code(404).send({ message: error.message, tanks: error.data.tanks });
    }
    // Nobody has changed anything, so the browser may ask again.
    if (error instanceof NoAnswerError) return reply.code(503).send({ message: error.message });
    throw error;
  }
});
server.addHook("onClose", () => plexus.close());
console.log(await server.listen({ port: Number(port), host: "127.0.0.1" }));
process.once("SIGTERM", () => void server.close());
