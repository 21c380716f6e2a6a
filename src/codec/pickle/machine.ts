/**
 * Runs a pickle, which is a program for a stack machine, as far as it describes data.
 *
 * Nothing is imported or called. A class is only a name, and an instance is that name with its
 * parameters. An unknown name is refused at once.
 *
 * Source: the pickletools of CPython 3.11, protocols 0 to 5.
 */

import { bytesCost, objectCost, type ValueBudget } from "../../util/value-budget.ts";
import { type Call, callsOfData, moduleOfPython3 } from "./builtin-calls.ts";
import { Cursor } from "./cursor.ts";
import type { Budget } from "./expansion-budget.ts";
import { literals } from "./literals.ts";
import { Dict, Global, Instance, PythonSet, Tuple } from "./python-values.ts";

const protocolMax = 5;

/** What each opcode allocates, by its byte. A mark and an entry of the memo count as one value. */
const costs = Uint8Array.from({ length: 256 }, (_, code) => {
  const opcode = String.fromCharCode(code);
  if ("BC\x8e\x96\x8f\x91".includes(opcode)) return bytesCost;
  if ("])}ltd\x85\x86\x87c\x93ioR\x81".includes(opcode)) return objectCost;
  return ".\x80\x9501aesu\x90b".includes(opcode) ? 0 : 1;
});

/** @param knows Whether a pickle may contain a class name. */
export function readPickle(
  bytes: Uint8Array,
  knows: (name: string) => boolean,
  budget: Budget,
  values: ValueBudget,
): unknown {
  // Each opcode takes a byte, so a short pickle needs no count.
  const mayExceed = bytes.length * bytesCost > values.valuesMax;
  return new Machine(bytes, knows, budget).run(mayExceed ? values : undefined);
}

class Machine {
  readonly #cursor: Cursor;
  readonly #knows: (name: string) => boolean;
  readonly #budget: Budget;
  readonly #stack: unknown[] = [];
  /** The stack height at each mark. */
  readonly #marks: number[] = [];
  readonly #memo = new Map<number, unknown>();

  constructor(bytes: Uint8Array, knows: (name: string) => boolean, budget: Budget) {
    this.#cursor = new Cursor(bytes);
    this.#knows = knows;
    this.#budget = budget;
  }

  run(values: ValueBudget | undefined): unknown {
    for (;;) {
      const code = this.#cursor.uint8();
      values?.spend(costs[code] ?? 1);
      const opcode = String.fromCharCode(code);
      if (opcode === ".") return this.#result();
      const literal = literals.get(opcode);
      if (literal === undefined) this.#step(opcode);
      else this.#stack.push(literal(this.#cursor));
    }
  }

  #result(): unknown {
    const result = this.#pop();
    if (this.#stack.length === 0 && this.#marks.length === 0 && this.#cursor.isAtEnd) return result;
    throw this.#cursor.refusal("it stops with something left over");
  }

  #step(opcode: string): void {
    const cursor = this.#cursor;
    const stack = this.#stack;
    switch (opcode) {
      case "\x80": {
        const protocol = cursor.uint8();
        if (protocol <= protocolMax) return;
        throw cursor.refusal(`protocol ${protocol}, at most ${protocolMax} is supported`);
      }
      case "\x95":
        // The size of a frame only helps to read ahead. Its content has sizes of its own.
        cursor.uint64();
        return;

      case "(":
        this.#marks.push(stack.length);
        return;
      case "0":
        if (this.#marks.at(-1) === stack.length) this.#marks.pop();
        else this.#pop();
        return;
      case "1":
        this.#popToMark();
        return;
      case "2":
        stack.push(this.#top());
        return;

      case "g":
        this.#recall(Number(cursor.line()));
        return;
      case "h":
        this.#recall(cursor.uint8());
        return;
      case "j":
        this.#recall(cursor.uint32());
        return;
      case "p":
        this.#memo.set(Number(cursor.line()), this.#top());
        return;
      case "q":
        this.#memo.set(cursor.uint8(), this.#top());
        return;
      case "r":
        this.#memo.set(cursor.uint32(), this.#top());
        return;
      case "\x94":
        this.#memo.set(this.#memo.size, this.#top());
        return;

      case "l":
        stack.push(this.#popToMark());
        return;
      case "t":
        stack.push(new Tuple(this.#popToMark()));
        return;
      case "\x85":
      case "\x86":
      case "\x87":
        stack.push(new Tuple(this.#popSome(opcode.charCodeAt(0) - 0x84)));
        return;
      case "\x91":
        stack.push(new PythonSet(this.#popToMark()));
        return;
      case "d":
        stack.push(new Dict(this.#pairs(this.#popToMark())));
        return;

      case "a":
        this.#append([this.#pop()]);
        return;
      case "e":
        this.#append(this.#popToMark());
        return;
      case "\x90":
        this.#add(this.#popToMark());
        return;
      case "s":
        this.#set(this.#popSome(2));
        return;
      case "u":
        this.#set(this.#pairs(this.#popToMark()));
        return;

      case "c":
        stack.push(this.#global(cursor.line(), cursor.line()));
        return;
      case "\x93":
        stack.push(this.#globalOf(this.#popSome(2)));
        return;
      case "i": {
        const global = this.#global(cursor.line(), cursor.line());
        stack.push(this.#call(global, new Tuple(this.#popToMark())));
        return;
      }
      case "o": {
        const [global, ...parameters] = this.#popToMark();
        stack.push(this.#call(global, new Tuple(parameters)));
        return;
      }
      case "R":
      case "\x81": {
        const [global, parameters] = this.#popSome(2);
        stack.push(this.#call(global, parameters));
        return;
      }
      case "b":
        this.#build(this.#pop());
        return;
      default:
        throw cursor.refusal(refusedOpcodes[opcode] ?? "an unknown opcode", { opcode });
    }
  }

  #top(): unknown {
    if (this.#stack.length > (this.#marks.at(-1) ?? 0)) return this.#stack.at(-1);
    throw this.#cursor.refusal("it takes from an empty stack");
  }

  #pop(): unknown {
    const top = this.#top();
    this.#stack.pop();
    return top;
  }

  #popSome(count: number): unknown[] {
    if (this.#stack.length - count < (this.#marks.at(-1) ?? 0)) {
      throw this.#cursor.refusal("it takes from an empty stack");
    }
    return this.#stack.splice(this.#stack.length - count);
  }

  #popToMark(): unknown[] {
    const mark = this.#marks.pop();
    if (mark === undefined) throw this.#cursor.refusal("it goes back to a mark that is not there");
    return this.#stack.splice(mark);
  }

  #recall(index: number): void {
    if (!this.#memo.has(index)) throw this.#cursor.refusal("it recalls what it has not stored");
    this.#stack.push(this.#memo.get(index));
  }

  #pairs(items: unknown[]): unknown[] {
    if (items.length % 2 === 0) return items;
    throw this.#cursor.refusal("a key without a value");
  }

  #append(items: readonly unknown[]): void {
    const list = this.#top();
    if (!Array.isArray(list))
      throw this.#cursor.refusal("it appends to something that is not a list");
    for (const item of items) list.push(item);
  }

  #add(members: readonly unknown[]): void {
    const set = this.#top();
    if (!(set instanceof PythonSet))
      throw this.#cursor.refusal("it adds to something that is not a set");
    for (const member of members) set.members.push(member);
  }

  #set(items: readonly unknown[]): void {
    const dict = this.#top();
    if (!(dict instanceof Dict))
      throw this.#cursor.refusal("it sets items of something that is not a dict");
    for (const item of items) dict.items.push(item);
  }

  #globalOf([module, name]: readonly unknown[]): Global {
    if (typeof module === "string" && typeof name === "string") return this.#global(module, name);
    throw this.#cursor.refusal("a class whose name is not text");
  }

  #global(module: string, name: string): Global {
    const global = `${moduleOfPython3(module)}:${name}`;
    if (this.#knows(global) || callsOfData.has(global)) return new Global(global);
    const named = `${module}.${name}`.slice(0, 200);
    const conversion = conversions.get(global);
    let reason = `it names ${named}, which is not registered`;
    if (conversion !== undefined) reason = `no shape describes a ${named}: send ${conversion}`;
    else if (this.#isInDatetime())
      reason = `a datetime with the time zone ${named}: send it by astimezone(timezone.utc)`;
    throw this.#cursor.refusal(reason, { module, name });
  }

  /** Whether the parameters of a datetime are being read: its bytes, and then its time zone. */
  #isInDatetime(): boolean {
    return this.#stack.some((item) => item instanceof Global && item.name === "datetime:datetime");
  }

  #call(global: unknown, parameters: unknown): unknown {
    if (!(global instanceof Global) || !(parameters instanceof Tuple)) {
      throw this.#cursor.refusal(
        "it calls something that is not a class, or with invalid parameters",
      );
    }
    const call: Call | undefined = callsOfData.get(global.name);
    if (call === undefined) return new Instance(global.name, parameters.items);
    const made = call(parameters.items, this.#budget);
    if (made === undefined) throw this.#cursor.refusal(`${global.name} with unexpected parameters`);
    // An attribute of a class is another name, which has to be known, too.
    if (made instanceof Global) return this.#global(...splitName(made.name));
    return made;
  }

  #build(state: unknown): void {
    const instance = this.#top();
    if (!(instance instanceof Instance) || instance.state !== undefined) {
      throw this.#cursor.refusal("it sets attributes of what has none, or has them already");
    }
    instance.state = state;
  }
}

/** What Python should send instead of these classes of its standard library. */
const conversions: ReadonlyMap<string, string> = new Map([
  ["collections:defaultdict", "dict(value)"],
  ["collections:OrderedDict", "dict(value)"],
  ["collections:Counter", "dict(value)"],
  ["collections:deque", "list(value)"],
  ["decimal:Decimal", "str(value) or float(value)"],
  ["datetime:time", "value.isoformat()"],
]);

/** Opcodes that are valid, but not needed for data. */
const refusedOpcodes: Readonly<Record<string, string>> = {
  P: "an object that is kept elsewhere (persistent id)",
  Q: "an object that is kept elsewhere (persistent id)",
  "\x82": "a class by its number in copyreg's registry",
  "\x83": "a class by its number in copyreg's registry",
  "\x84": "a class by its number in copyreg's registry",
  "\x92": "a class that is made with keyword arguments (__getnewargs_ex__)",
  "\x97": "a buffer that is sent outside the pickle",
  "\x98": "a buffer that is sent outside the pickle",
};

function splitName(name: string): [module: string, name: string] {
  const colon = name.indexOf(":");
  return [name.slice(0, colon), name.slice(colon + 1)];
}
