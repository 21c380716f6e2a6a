import { expect, test } from "vitest";
import { disguisePrivateMethods, revealPrivateMethods, shortLines } from "./short-lines.js";

test("minified code is broken into short lines, and stays the same otherwise", () => {
  const text = "`a;b{c}${(()=>{d();e();return 1})()}`";
  const body = `x=${text};switch(x){case 1:f();case 2:g()}`.repeat(10);
  const table = `const t={${"key:[1,,2],".repeat(50)}},u=[${"`text`,".repeat(50)}];`;
  const code = `class A{${"static b=1;c(){return 2}".repeat(50)}};function h(){${body}}${table}`;
  const lines = shortLines(code).split("\n");
  expect(lines.join("")).toBe(code);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThan(100);
});

test("each statement begins a line, and a value stays behind its return", () => {
  const name = "a".repeat(100);
  expect(shortLines(`function f(){g();if(${name})return b&&c,d;throw e}`)).toBe(
    `function f(){\ng();\nif(${name})return b&&\nc,d;\nthrow e}`,
  );
});

test("text in templates gets no line breaks", () => {
  const text = "x;".repeat(200);
  expect(shortLines(`f(\`${text}\`);g()`)).toBe(`f(\`${text}\`);\ng()`);
});

test("private methods are disguised, but not private fields or text", () => {
  const code = 'class A{#n="→ #run";#end=()=>1;#run(){this.#run(this.#n,this.#end)}}';
  const disguised = disguisePrivateMethods(code);
  expect(disguised.match(/#\w+/g)).toEqual(["#n", "#run", "#n"]);
  expect(revealPrivateMethods(disguised)).toBe(code);
  expect(() => disguisePrivateMethods(disguised)).toThrow("must not contain");
});
