// The node that TypeScriptAgentsIT has started.
import { randomUUID } from "node:crypto";
import { Tideline } from "@tideline/client";

process.env.LANGSMITH_TRACING = "false";
process.env.LANGCHAIN_TRACING_V2 = "false";
process.env.OPENAI_AGENTS_DISABLE_TRACING = "1";

export function setting(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`${name} is not set; TypeScriptAgentsIT runs this test`);
  return value;
}

export const connect = () => new Tideline(setting("TIDELINE_ADDRESS"), { timeoutMs: 120_000 });

export const newName = () => `s${randomUUID()}`;

/** Draws integers below a bound, from the seed in SEED. */
export function seeded(): (bound: number) => number {
  let state = BigInt(setting("SEED"));
  return (bound) => {
    state = BigInt.asUintN(64, state * 6364136223846793005n + 1442695040888963407n);
    return Number(state >> 33n) % bound;
  };
}

/** A text whose parts all differ, so that pieces in the wrong order show. */
export function textOf(characters: number): string {
  return Array.from({ length: characters / 8 }, (_, index) => String(index).padStart(8, ".")).join("");
}

/** The methods of `theirs` that `ours` does not have of its own class. */
export function methodsLacking(ours: object, theirs: object): string[] {
  const methodsOf = (of: object) => {
    const prototype = Object.getPrototypeOf(of) as object;
    const names = Object.getOwnPropertyNames(prototype === Object.prototype ? of : prototype);
    return names.filter((name) => typeof Reflect.get(of, name) === "function");
  };
  const own = new Set(methodsOf(ours));
  return methodsOf(theirs).filter((name) => !own.has(name));
}

/** Texts of emoji whose UTF-8 ends around a limit, and whose characters begin at each offset. */
export function emojiAround(bytes: number): string[] {
  return [0, 1, 2, 3].map((shift) => "a".repeat(shift) + "😀".repeat(bytes / 4 - 4 * shift));
}
