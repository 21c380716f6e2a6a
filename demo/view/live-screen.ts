/** LiveScreen: shows the scene on a terminal, drawn again and again in the same place. */
import { type Line, lineText } from "./line.ts";
import { secondsText } from "./quantity.ts";
import { type News, type Row, type Scene, valuesMax } from "./scene.ts";
import type { Screen } from "./screen.ts";
import { sparkline } from "./sparkline.ts";

/** How many of the latest lines are shown in each group: arrivals and departures, set-point, alerts. */
const newsMax = 4;

// Control sequences of ECMA-48; those for the cursor are from DEC, and every terminal knows them.
const clearToEndOfLine = "\u001b[K";
const clearToEndOfScreen = "\u001b[J";
const hideCursor = "\u001b[?25l";
export const showCursor = "\u001b[?25h";

/** What LiveScreen needs of a terminal, whose size may change at any time. */
export interface Terminal {
  readonly columns: number;
  readonly rows: number;
  write(text: string): unknown;
}

export class LiveScreen implements Screen {
  readonly #terminal: Terminal;
  readonly #colours: boolean;
  #changes: readonly News[] = [];
  #alerts: readonly News[] = [];
  #setPoints: readonly News[] = [];
  #drawnLines = 0;

  constructor(terminal: Terminal, options: { readonly colours: boolean }) {
    this.#terminal = terminal;
    this.#colours = options.colours;
  }

  draw(scene: Scene, nowMs: number): void {
    const news = scene.takeNews();
    const latest = (shown: readonly News[], ...kinds: readonly News["kind"][]): readonly News[] =>
      [...shown, ...news.filter(({ kind }) => kinds.includes(kind))].slice(-newsMax);
    this.#changes = latest(this.#changes, "joined", "left");
    this.#setPoints = latest(this.#setPoints, "set-point");
    this.#alerts = latest(this.#alerts, "alert");
    this.#replace([
      [{ text: secondsText(scene.afterMs(nowMs)), format: "dim" }],
      ...scene.rows.map(rowLine),
      [],
      ...this.#changes.map(newsLine),
      ...this.#setPoints.map(newsLine),
      ...this.#alerts.map(newsLine),
    ]);
  }

  end(): void {
    this.#terminal.write(showCursor);
  }

  /** Draws over the old text in a single write, without clearing it first, so that nothing flickers. */
  #replace(lines: readonly Line[]): void {
    const { columns, rows } = this.#terminal;
    // The cursor is below the last line, and needs a row as well.
    const texts = lines
      .slice(0, rows - 1)
      .map((line) => lineText(line, { colours: this.#colours, columns }));
    const toStart = this.#drawnLines === 0 ? hideCursor : `\u001b[${this.#drawnLines}A\r`;
    const body = texts.map((text) => `${text}${clearToEndOfLine}\n`).join("");
    this.#terminal.write(`${toStart}${body}${clearToEndOfScreen}`);
    this.#drawnLines = texts.length;
  }
}

function rowLine({ about, text, values, top, count, isGone }: Row): Line {
  const name = `  ${about.padEnd(12)}`;
  const bars = sparkline(values, top).padEnd(valuesMax);
  const number = `${count}`.padStart(6);
  if (isGone) return [{ text: `${name}${bars}${number}  gone`, format: "dim" }];
  return [
    { text: name, format: "bold" },
    { text: bars, format: "cyan" },
    { text: number, format: "dim" },
    `  ${text}`,
  ];
}

function newsLine({ kind, afterMs, text }: News): Line {
  const when: Line = [{ text: secondsText(afterMs), format: "dim" }, "  "];
  if (kind === "alert") return [...when, { text: "alert ", format: "yellow" }, text];
  return [...when, { text, format: kind === "set-point" ? "cyan" : "green" }];
}
