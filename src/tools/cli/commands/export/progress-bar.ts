/** Shows the progress of an export on one line of a terminal. */
import type { ExportProgress } from "plexo/record";
import { Screen } from "../../output/screen.ts";
import type { Shell } from "../../shell.ts";

const labels = { scan: "1/3 scanning", decode: "2/3 decoding", write: "3/3 writing " } as const;
const redrawMs = 100;

export class ProgressBar {
  readonly #screen: Screen;
  readonly #recordedCount: number;
  #phase: ExportProgress["phase"] | undefined;
  #drawnMs = 0;

  /** @param recordedCount The messages of the whole recording, which bound those of the scan. */
  constructor(shell: Shell, recordedCount: number) {
    this.#screen = new Screen(shell);
    this.#recordedCount = recordedCount;
  }

  show({ phase, count, totalCount = this.#recordedCount }: ExportProgress): void {
    if (phase === this.#phase && performance.now() - this.#drawnMs < redrawMs) return;
    this.#phase = phase;
    this.#drawnMs = performance.now();
    const share = count >= totalCount ? 1 : count / totalCount;
    const { columns } = this.#screen;
    const width = Math.min(Math.max(columns - 45, 5), 40);
    const bar = "#".repeat(Math.floor(share * width)).padEnd(width, "-");
    const percent = String(Math.floor(share * 100)).padStart(3);
    const done = `${count.toLocaleString("en-US")} ${phase === "write" ? "rows" : "messages"}`;
    this.#screen.replace([`${labels[phase]} [${bar}] ${percent}%  ${done}`.slice(0, columns - 1)]);
  }

  clear(): void {
    this.#screen.replace([]);
  }
}
