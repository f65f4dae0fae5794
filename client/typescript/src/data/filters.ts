import { create } from "@bufbuild/protobuf";
import { ComparisonOperator, type Filter, FilterSchema } from "../gen/tideline/v1/types_pb.js";
import { encodeText } from "./scalars.js";
import { encodeValue } from "./values.js";

export type { Filter };

const { EQUAL, NOT_EQUAL, LESS, LESS_OR_EQUAL, GREATER, GREATER_OR_EQUAL } = ComparisonOperator;

function comparing(operator: ComparisonOperator) {
  return (field: string, operand: unknown): Filter => {
    const value = { fieldName: encodeText(field, "filter"), operator, value: encodeValue(operand, "filter") };
    return create(FilterSchema, { condition: { case: "comparison", value } });
  };
}

/**
 * Conditions on the fields of a message or of meta. A field that is absent or of another type does not match. A number
 * compares with both int64 and double.
 */
export const filter = {
  equal: comparing(EQUAL),
  notEqual: comparing(NOT_EQUAL),
  less: comparing(LESS),
  lessOrEqual: comparing(LESS_OR_EQUAL),
  greater: comparing(GREATER),
  greaterOrEqual: comparing(GREATER_OR_EQUAL),
  startsWith: comparing(ComparisonOperator.PREFIX),
  /** The list of strings has this element. */
  contains: comparing(ComparisonOperator.CONTAINS),
  exists: (field: string) =>
    create(FilterSchema, { condition: { case: "exists", value: encodeText(field, "filter") } }),
  and: (...filters: Filter[]) => create(FilterSchema, { condition: { case: "and", value: { filters } } }),
  or: (...filters: Filter[]) => create(FilterSchema, { condition: { case: "or", value: { filters } } }),
  not: (value: Filter) => create(FilterSchema, { condition: { case: "not", value } }),
};
