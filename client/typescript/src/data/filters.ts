import { create } from "@bufbuild/protobuf";
import { ComparisonOperator, type Filter, FilterSchema } from "../gen/tideline/v1/types_pb.js";
import { encodeText } from "./scalars.js";
import { double, encodeValue } from "./values.js";

export type { Filter };

const { EQUAL, NOT_EQUAL, LESS, LESS_OR_EQUAL, GREATER, GREATER_OR_EQUAL } = ComparisonOperator;
const [INT64_MIN, INT64_MAX] = [-(2n ** 63n), 2n ** 63n - 1n];

function comparing(operator: ComparisonOperator) {
  return (field: string, operand: unknown): Filter => {
    const value = { fieldName: encodeText(field, "filter"), operator, value: encodeValue(operand, "filter") };
    return create(FilterSchema, { condition: { case: "comparison", value } });
  };
}

/** Numbers are stored as int64 or as double, and a node before 0.5 compares within one type. So both are sent. */
function comparingNumbers(operator: ComparisonOperator) {
  return (field: string, operand: unknown): Filter => {
    if (typeof operand !== "number") return comparing(operator)(field, operand);
    const ofDoubles = comparing(operator)(field, double(operand));
    return filter.or(ofDoubles, ...ofIntegers(field, operator, operand));
  };
}

/** Conditions of which one holds for just the integers that compare so with the number. */
function ofIntegers(field: string, operator: ComparisonOperator, operand: number): Filter[] {
  const [floor, ceiling] = [BigInt(Math.floor(operand)), BigInt(Math.ceil(operand))];
  if (floor === ceiling && floor >= INT64_MIN && floor <= INT64_MAX) return [comparing(operator)(field, floor)];
  const conditions = [];
  if ([NOT_EQUAL, LESS, LESS_OR_EQUAL].includes(operator) && floor >= INT64_MIN) {
    conditions.push(comparing(LESS_OR_EQUAL)(field, floor < INT64_MAX ? floor : INT64_MAX));
  }
  if ([NOT_EQUAL, GREATER, GREATER_OR_EQUAL].includes(operator) && ceiling <= INT64_MAX) {
    conditions.push(comparing(GREATER_OR_EQUAL)(field, ceiling > INT64_MIN ? ceiling : INT64_MIN));
  }
  return conditions;
}

/**
 * Conditions on the fields of a message or of meta. A field that is absent or of another type does not match. A number
 * compares with both int64 and double, and counts as up to four conditions on two levels.
 */
export const filter = {
  equal: comparingNumbers(EQUAL),
  notEqual: comparingNumbers(NOT_EQUAL),
  less: comparingNumbers(LESS),
  lessOrEqual: comparingNumbers(LESS_OR_EQUAL),
  greater: comparingNumbers(GREATER),
  greaterOrEqual: comparingNumbers(GREATER_OR_EQUAL),
  startsWith: comparing(ComparisonOperator.PREFIX),
  /** The list of strings has this element. */
  contains: comparing(ComparisonOperator.CONTAINS),
  exists: (field: string) =>
    create(FilterSchema, { condition: { case: "exists", value: encodeText(field, "filter") } }),
  and: (...filters: Filter[]) => create(FilterSchema, { condition: { case: "and", value: { filters } } }),
  or: (...filters: Filter[]) => create(FilterSchema, { condition: { case: "or", value: { filters } } }),
  not: (value: Filter) => create(FilterSchema, { condition: { case: "not", value } }),
};
