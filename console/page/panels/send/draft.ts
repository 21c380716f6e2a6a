/** Converts between the texts in a form's controls and JSON. Numbers keep all their digits. */
import { compact, membersOf, syntaxErrorOf } from "../json-text.ts";
import type { Shape } from "../schema/shape.ts";

/** The text of each control, by `pointerOf`. A choice holds the JSON of its value. */
export type Draft = ReadonlyMap<string, string>;
/** A sentence for each wrong field, by `pointerOf`. The empty pointer is the whole value. */
export type Problems = ReadonlyMap<string, string>;

/** Returns the JSON Pointer of a field. */
export function pointerOf(path: readonly string[]): string {
  return path.map((name) => `/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");
}

/** Returns the JSON of all fields that can be read, and the problems of the others. */
export function jsonOf(root: Shape, draft: Draft): { json: string; problems: Problems } {
  const problems = new Map<string, string>();
  const isBlank = (shape: Shape): boolean => {
    return shape.kind === "object"
      ? shape.children.every(isBlank)
      : !draft.get(pointerOf(shape.path));
  };
  const write = (shape: Shape): string | undefined => {
    if (shape.isOptional && isBlank(shape)) return undefined;
    if (shape.kind === "object") {
      const members = shape.children.flatMap((child) => {
        const json = write(child);
        return json === undefined ? [] : `${JSON.stringify(child.path.at(-1))}:${json}`;
      });
      return `{${members.join(",")}}`;
    }
    const pointer = pointerOf(shape.path);
    const read = readControl(shape, draft.get(pointer) ?? "");
    if (typeof read === "string") return read;
    problems.set(pointer, read.problem);
    return undefined;
  };
  return { json: write(root) ?? "", problems };
}

function readControl({ kind }: Shape, text: string): string | { readonly problem: string } {
  if (kind === "string") return JSON.stringify(text);
  if (text.trim() === "") return { problem: kind === "choice" ? "Choose one." : "Enter a value." };
  if (kind === "number" || kind === "integer") return readNumber(text);
  return syntaxErrorOf(text) === undefined ? compact(text) : { problem: "Enter valid JSON." };
}

/** Returns the JSON of a number as people type it, such as `.5`, `+5`, `05` or `9,5`. */
export function readNumber(typed: string): string | { readonly problem: string } {
  const text = typed.trim().replace(/^−/, "-");
  // 1,500 means different numbers in different countries. A phone's keypad may have no point.
  if (/^[+-]?0*[1-9]\d{0,2},\d{3}$/.test(text)) {
    const decimal = text.endsWith("0") ? text.replace(/,?0+$/, "") : `${text}0`;
    return { problem: `${text} is ambiguous. Enter ${text.replace(",", "")} or ${decimal}.` };
  }
  const [, sign, whole = "", fraction = "", exponent = ""] =
    /^([+-]?)(\d*)(?:[.,](\d*))?(e[+-]?\d+)?$/i.exec(text) ?? [];
  const digits = `${whole.replace(/^0+/, "") || "0"}${fraction && `.${fraction}`}`;
  const json = `${sign === "-" ? "-" : ""}${digits}${exponent}`;
  const isNumber = whole + fraction !== "" && Number.isFinite(Number(json));
  return isNumber ? json : { problem: "Enter a number, such as 12.5." };
}

/** @param detail The server's reason for refusing a field, such as `must be at most 30`. */
export function sentenceOf(detail: string, unit?: string): string {
  const text = detail.replace(/^is (?:refused: )?/, "").replace(/\.$/, "");
  const suffix = unit !== undefined && /^must be .*\d$/.test(text) ? ` ${unit}` : "";
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${suffix}.`;
}

/** Names the field of each problem, for a place that is not beside the field. */
export function problemTextsOf(problems: Iterable<readonly [string, string]>): string[] {
  return [...problems].map(([pointer, problem]) =>
    pointer === "" ? problem : `${pointer.slice(1).replaceAll("/", ".")}: ${problem}`,
  );
}

/** Returns undefined if the form cannot hold `json` without changing it. */
export function draftOf(root: Shape, json: string): Draft | undefined {
  if (syntaxErrorOf(json) !== undefined) return undefined;
  const draft = new Map<string, string>();
  const fill = (shape: Shape, text: string): boolean => {
    if (shape.kind === "object") {
      const members = membersOf(text);
      if (members === undefined || (shape.isOptional && members.size === 0)) return false;
      return [...members].every(([name, member]) => {
        const child = shape.children.find(({ path }) => path.at(-1) === name);
        return child !== undefined && fill(child, member);
      });
    }
    const control = controlText(shape, text);
    if (control !== undefined) draft.set(pointerOf(shape.path), control);
    return control !== undefined;
  };
  return fill(root, compact(json)) ? draft : undefined;
}

function controlText({ kind, choices, isOptional }: Shape, json: string): string | undefined {
  const value: unknown = JSON.parse(json);
  if (kind === "other") return json;
  if (kind === "choice") return choices.find((choice) => choice === JSON.stringify(value));
  if (kind !== "string") return typeof value === "number" ? json : undefined;
  // An input drops line breaks, and an empty optional field is left out.
  if (typeof value !== "string" || /[\r\n]/.test(value)) return undefined;
  return isOptional && value === "" ? undefined : value;
}
