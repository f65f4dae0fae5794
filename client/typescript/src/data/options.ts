// JavaScript lets any option pass, and a call would then run without its condition, key or TTL. So every public call
// checks its options against a rule from `option-names.ts`. The compiler derives the only rule that fits a parameter's
// type, so an option can be neither declared without being accepted, nor accepted without being declared.
import { invalid } from "../errors.js";
import type { Query } from "../gen/tideline/v1/search_pb.js";
import type { Filter } from "../gen/tideline/v1/types_pb.js";
import { describe } from "./scalars.js";
import type { Typed } from "./values.js";

/**
 * - true: a value without names of options. Its encoder checks it.
 * - "boolean": no other value, because the string "false" would switch the option on.
 * - "filter", "query": a result of the functions of that name.
 * - an object: options with just these names.
 * - ["each", rule]: an array, or an object with names of the application's choice.
 * - ["scalarOr", rule]: the rule holds only for an object.
 */
type AnyRule = true | "boolean" | "filter" | "query" | readonly ["each" | "scalarOr", AnyRule] | Names;
interface Names {
  readonly [name: string]: AnyRule;
}

type Rule<T> = [T] extends [Filter]
  ? "filter"
  : [T] extends [Query]
    ? "query"
    : [WithNames<T>] extends [never]
      ? [T] extends [boolean]
        ? "boolean"
        : true
      : [T] extends [WithNames<T>]
        ? RuleOfParts<T>
        : readonly ["scalarOr", RuleOfParts<WithNames<T>>];

/** A `message` has the application's type, whose fields are no options. */
type RuleOfParts<T> = [ElementOf<T>] extends [never]
  ? { readonly [Name in keyof Required<T>]: Name extends "message" ? true : Rule<NonNullable<T[Name]>> }
  : readonly ["each", Rule<ElementOf<T>>];

type ElementOf<T> = T extends readonly (infer Element)[] ? Element : string extends keyof T ? T[keyof T] : never;

type Value =
  string | number | bigint | boolean | Uint8Array | Date | AbortSignal | Typed | ((...all: never) => unknown);

/** The alternatives of a type that have names of options, at any depth. */
type WithNames<T> = T extends Value
  ? never
  : [keyof T] extends [never]
    ? never
    : [ElementOf<T>] extends [never]
      ? T
      : [WithNames<ElementOf<T>>] extends [never]
        ? never
        : T;

const TYPE_NAMES = { filter: "tideline.v1.Filter", query: "tideline.v1.Query" };

/** Refuses each name that the rule lacks, unless its value is undefined. */
export function checkOptions<T, const R extends AnyRule>(
  options: T,
  rule: R & NoInfer<[R, Rule<T>] extends [Rule<T>, R] ? unknown : { mustBe: Rule<T> }>,
  field = "options",
): T {
  check(options, rule, field);
  return options;
}

function check(value: unknown, rule: AnyRule, field: string): void {
  if (rule === true) return;
  if (rule === "boolean") {
    if (typeof value === "boolean" || value === null) return;
    throw invalid("MALFORMED_REQUEST", field, describe(value), "true or false");
  }
  const isObject = typeof value === "object" && value !== null;
  if (typeof rule === "string") {
    if (isObject && "$typeName" in value && value.$typeName === TYPE_NAMES[rule]) return;
    throw invalid("MALFORMED_REQUEST", field, describe(value), `made by a function of \`${rule}\``);
  }
  if (!isWrapper(rule)) {
    if (!isObject || Symbol.iterator in value) throw notOptions(value, field);
    checkNames(value as Record<string, unknown>, rule, field);
  } else if (rule[0] === "scalarOr") {
    if (isObject) check(value, rule[1], field);
  } else if (Array.isArray(value)) {
    for (const [index, element] of value.entries()) check(element, rule[1], `${field}[${index}]`);
  } else {
    if (!isObject || Symbol.iterator in value) throw notOptions(value, field);
    for (const [name, element] of Object.entries(value)) {
      if (element !== undefined) check(element, rule[1], `${field}.${name}`);
    }
  }
}

function checkNames(options: Record<string, unknown>, names: Names, field: string): void {
  // Also the inherited ones, because calls read those.
  for (const name in options) {
    if (options[name] === undefined) continue;
    const rule = Object.hasOwn(names, name) ? names[name] : undefined;
    if (!rule) throw invalid("INVALID_NAME", field, name, `one of ${Object.keys(names).sort().join(", ")}`);
    if (rule !== true) check(options[name], rule, `${field}.${name}`);
  }
}

function isWrapper(rule: AnyRule): rule is readonly ["each" | "scalarOr", AnyRule] {
  return Array.isArray(rule);
}

function notOptions(value: unknown, field: string) {
  return invalid("MALFORMED_REQUEST", field, describe(value), "an object of options");
}
