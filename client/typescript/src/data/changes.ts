import type { MessageInitShape } from "@bufbuild/protobuf";
import { invalid } from "../errors.js";
import type { FieldOperationSchema } from "../gen/tideline/v1/operation_pb.js";
import { encodeTexts, type Int64 } from "./scalars.js";
import { encodeMap, encodeValue, type Typed } from "./values.js";

/** Changes of whole fields, at most one for each. They are applied together, and need no read before. */
export interface Changes {
  set?: object;
  remove?: readonly string[];
  setIfAbsent?: object;
  /** An absent field counts as 0. A fraction cannot be added to an integer, so begin such a sum with `double`. */
  increment?: Record<string, Int64 | Typed>;
  /** Appends the strings that a list lacks. An absent field counts as an empty list. */
  addToSet?: Record<string, readonly string[]>;
  removeFromSet?: Record<string, readonly string[]>;
}

type Operation = MessageInitShape<typeof FieldOperationSchema>;

/** Changes that only set and remove have a form of their own, unless the request `needsOperations`. */
export function encodeChanges(changes: Changes, needsOperations = false) {
  const removeFields = encodeTexts(changes.remove ?? [], "remove_fields");
  const ofValues = (name: "set" | "setIfAbsent" | "increment") =>
    encodeMap(changes[name] ?? {}, "operations", (value, field): Operation => {
      return { operation: { case: name, value: encodeValue(value, field) } };
    });
  const ofSets = (name: "addToSet" | "removeFromSet") =>
    encodeMap(changes[name] ?? {}, "operations", (values, field): Operation => {
      return { operation: { case: name, value: { values: encodeTexts(values as string[], field) } } };
    });
  const operations = [
    ...ofValues("setIfAbsent"),
    ...ofValues("increment"),
    ...ofSets("addToSet"),
    ...ofSets("removeFromSet"),
  ];
  if (operations.length === 0 && !needsOperations) {
    return { setFields: encodeMap(changes.set ?? {}, "set_fields", encodeValue), removeFields, operations };
  }

  const remove: Operation = { operation: { case: "remove", value: true } };
  operations.push(...ofValues("set"), ...removeFields.map((key) => ({ key, value: remove })));
  const names = operations.map(({ key }) => key).sort();
  const twice = names.find((name, index) => name === names[index + 1]);
  if (twice !== undefined) throw invalid("INVALID_NAME", "operations", twice, "named by one change only");
  return { operations };
}
