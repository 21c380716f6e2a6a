/** Publishes the temperatures of three tanks to web pages, and takes their set-points. */
import { once } from "node:events";
import { createServer } from "node:http";
import { AnswerError, Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { SetTemperature, Temperature } from "./types.ts";

const [port = "8080", origin = "http://localhost:5173"] = process.argv.slice(2);
const plexus = new Plexus({ name: "cellar" });
const server = createServer();
void new ClientServer(plexus, { server, types: [Temperature, SetTemperature], origins: [origin] });

const tanks = [
  { tank: "A", celsius: 11.4, setPoint: 12 },
  { tank: "B", celsius: 18.9, setPoint: 18 },
  { tank: "C", celsius: 4.2, setPoint: 4 },
];
for (const tank of tanks) await plexus.transmit(Temperature, tank);
// The thermometer of tank C has failed.
plexus.markStale(Temperature, "C");

const responder = plexus.answer(SetTemperature, async (request) => {
  const tank = tanks.find((each) => each.tank === request.tank);
  if (tank === undefined) throw new AnswerError("there is no such tank");
  if (tank.tank === "C") throw new AnswerError("tank C has no working thermometer");
  if (request.celsius < 0 || request.celsius > 30) throw new AnswerError("choose 0 to 30 °C");
  tank.setPoint = request.celsius;
  await plexus.transmit(Temperature, { ...tank });
  return request;
});

await responder.ready;
await once(server.listen(Number(port), "127.0.0.1"), "listening");
console.log(`listening at ws://127.0.0.1:${port}`);

for (;;) {
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  for (const tank of tanks.slice(0, 2)) {
    tank.celsius += (tank.setPoint - tank.celsius) / 10;
    await plexus.transmit(Temperature, { ...tank });
  }
}
