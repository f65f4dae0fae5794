// JavaScript lets a misspelt option pass, and a search or an edit would then run without its condition. But programs
// also pass objects with members of their own, and share them among calls. So only near-misses are refused.
import { invalid } from "../errors.js";
import { describe } from "./scalars.js";

/**
 * The options without which a call would read, change or allow more, each with the names that are mistaken for it. An
 * older name has the present one instead.
 */
export type Restrictions<T> = { readonly [Name in keyof T]?: readonly string[] | string };

/** One letter turns a shorter name into other words, such as "from" into "form". */
const TYPO_LENGTH_MIN = 5;

/** Refuses a member that seems meant for a restriction which is not given. */
export function checkOptions<T extends object>(options: T, known: NoInfer<Restrictions<T>>, field = "options"): T {
  const members = membersOf(options, field);
  const restrictions: Restrictions<typeof members> = known;
  const present = (one: string) => (typeof restrictions[one] === "string" ? restrictions[one] : one);
  const isGiven = (one: string) =>
    Object.keys(restrictions).some((any) => present(any) === one && members[any] !== undefined);
  for (const name of Object.keys(members)) {
    if (members[name] === undefined || Object.hasOwn(restrictions, name)) continue;
    const meant = Object.entries(restrictions)
      .filter(([one, mistaken]) => resembles(name, one) || (typeof mistaken === "object" && mistaken.includes(name)))
      .map(([one]) => present(one));
    if (meant.length > 0 && !meant.some(isGiven)) {
      throw invalid("INVALID_NAME", field, name, `${meant.join(" or ")}, or left out`);
    }
  }
  return options;
}

/** Refuses the restrictions of a similar call, which this one cannot obey. */
export function refuseOptions(options: object, names: readonly string[]): void {
  const members = membersOf(options, "options");
  const name = names.find((one) => members[one] !== undefined);
  if (name) throw invalid("INVALID_NAME", "options", name, "left out, because this call cannot obey it");
}

/** For calls whose members are all conditions or effects, so that none may be lost to a typo. */
export function refuseUnknown(options: object, names: readonly string[], field: string): void {
  const members = membersOf(options, field);
  const unknown = Object.keys(members).find((name) => members[name] !== undefined && !names.includes(name));
  if (unknown !== undefined) throw invalid("INVALID_NAME", field, unknown, `one of ${names.join(", ")}`);
}

function membersOf(options: unknown, field: string): Record<string, unknown> {
  if (options === undefined || options === null || typeof options === "string" || Array.isArray(options)) {
    throw invalid("MALFORMED_REQUEST", field, describe(options), "an object of options");
  }
  return options as Record<string, unknown>;
}

/** Whether they differ only in case, in separators between words, and by one typo. */
function resembles(given: string, option: string): boolean {
  const a = given.toLowerCase().replace(/[_-]/g, "");
  const b = option.toLowerCase();
  if (given.startsWith("_")) return false;
  if (a === b || b.length < TYPO_LENGTH_MIN) return a === b;
  let at = 0;
  while (a[at] === b[at]) at++;
  // Another first letter makes another word, such as "header" of "reader".
  if (at === 0) return false;
  const agreeAfter = (inA: number, inB: number) => a.slice(at + inA) === b.slice(at + inB);
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at];
  return agreeAfter(1, 1) || agreeAfter(1, 0) || agreeAfter(0, 1) || (isSwapped && agreeAfter(2, 2));
}
