/** The programs of the scene, as text, so that they can begin with the guide's recipe as printed. */
import { blockWith } from "../../support/manual.ts";

/** Defines `Image`, and the plexus `robot`. */
const recipe = blockWith("docs/guide.md", "mesh://video");

/** The recipe with other URLs. */
export function recipeAt(mainUrl: string, videoUrl: string): string {
  return recipe.replace('"mesh://"', `"${mainUrl}"`).replace('"mesh://video"', `"${videoUrl}"`);
}

/** Defines what the recipe does, but with one transport. */
export function oneTransport(url: string, options: object = {}): string {
  return `
    import { bytesCodec, Neuron, Plexus } from "plexo";
    const Image = new Neuron("Image", "dev.rig", bytesCodec);
    const robot = await Plexus.open("${url}", ${JSON.stringify(options)});`;
}

/** Each message holds the time of its sending. The hosts share one clock. */
const common = `
  import { setTimeout as sleep } from "node:timers/promises";
  import { Question } from "plexo";
  import { jsonCodec } from "plexo/json";
  const plexus = robot;
  const [Stop, Halt, Ping, Pong] = ["Stop", "Halt", "Ping", "Pong"].map(
    (name) => new Neuron(name, "dev.rig", jsonCodec()),
  );
  const Status = new Question(Ping, Pong);
  const print = (line) => console.log(JSON.stringify(line));
  const arrived = (event, sentMs) => print({ event, sentMs, delayMs: Date.now() - sentMs });
  const imageArrived = (image) => arrived("image", Number(Buffer.from(image).readBigInt64BE()));
  const send = (event, neuron) => {
    print({ event });
    plexus.transmit(neuron, Date.now()).catch(() => {});
  };
  plexus.on("incident", ({ kind, message }) => print({ event: kind, message }));`;

/** Sends 300 kB at 10 Hz, which is 24 Mbit/s, and two stops a second. */
export function robotProgram(viewerCount: number): string {
  return `${common}
    plexus.react(Halt, (sentMs) => arrived("halt", sentMs));
    plexus.answer(Status, (sentMs) => sentMs);
    await Promise.all([plexus.ready(Image, { receivers: ${viewerCount} }), plexus.ready(Stop)]);
    setInterval(() => send("stop-sent", Stop), 500);
    for (let dueMs = Date.now(); ; dueMs += 100) {
      await sleep(Math.max(0, dueMs - Date.now()));
      const image = Buffer.alloc(300_000);
      image.writeBigInt64BE(BigInt(Date.now()));
      print({ event: "image-sent" });
      await plexus.transmit(Image, image).catch(() => {});
    }`;
}

/** Wants only the newest image. Once the images have filled the link, it sends its own stops, and requests. */
export function stationProgram(handlerMs = 0, policy = "drop-oldest"): string {
  return `${common}
    const show = (image) => (imageArrived(image), sleep(${handlerMs}));
    plexus.react(Image, show, { queue: { limit: 1, policy: "${policy}" } });
    await new Promise((resolve) => plexus.react(Stop, (sentMs) => resolve(arrived("stop", sentMs))));
    await sleep(4_000);
    setInterval(() => send("halt-sent", Halt), 500);
    for (let event = "first-reply"; ; event = "reply") {
      const sentMs = Date.now();
      await plexus.ask(Status, sentMs).then(
        () => arrived(event, sentMs),
        ({ message }) => print({ event: "ask-failed", message }),
      );
      await sleep(500);
    }`;
}

export const recorderProgram = `${common}
  plexus.react(Image, imageArrived);`;
