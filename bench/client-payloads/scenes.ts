export interface Load {
  /** Down goes from the server to its client, and up the other way. */
  readonly action: "down" | "up" | "ask" | "python";
  /** Rows are objects that zod validates. */
  readonly format: "bytes" | "rows";
  readonly byteCount: number;
  readonly count: number;
}

export interface Scene {
  readonly title: string;
  readonly load: Load;
}

export const clientPayloadsTitle = "Payloads through clients";

/** A sender waits for its receiver after this many bytes, so that no queue overflows. */
export const batchBytes = 2_000_000;

const directions = { down: "to a client", up: "from a client" } as const;
const sizes = { bytes: [10, 100, 1_000], rows: [10, 100] } as const;
const kBOfRound = { bytes: 60_000, rows: 6_000 } as const;

function sceneOf(title: string, action: Load["action"], format: Load["format"], kB: number): Scene {
  // In a shorter round, a single full garbage collection would decide the result.
  const count = Math.ceil(
    (action === "down" && format === "bytes" ? 300_000 : kBOfRound[format]) / kB,
  );
  return { title, load: { action, format, byteCount: kB * 1_000, count } };
}

export const scenes: readonly Scene[] = [
  ...(["bytes", "rows"] as const).flatMap((format) =>
    (["down", "up"] as const).flatMap((action) =>
      sizes[format].map((kB) => {
        const what = format === "bytes" ? "bytes" : "MessagePack";
        return sceneOf(`${kB} kB of ${what} ${directions[action]}`, action, format, kB);
      }),
    ),
  ),
  ...[40, 400].map((byteCount): Scene => {
    const load: Load = { action: "ask", format: "rows", byteCount, count: 3_000 };
    return { title: `a request of ${byteCount} B from a client`, load };
  }),
  ...[20, 200].map((kB) => sceneOf(`an image of ${kB} kB from Python`, "python", "bytes", kB)),
];
