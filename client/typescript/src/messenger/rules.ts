import type { Target } from "../calls/target.js";
import type { Filter } from "../data/filters.js";
import { StoreService } from "../gen/tideline/v1/store_pb.js";
import type { CallOptions } from "../rpc/caller.js";

/**
 * What must hold for each send, step and reaction in a user's name; else CONDITION_FAILED. A user may always leave, and
 * take away what is theirs. Rules do not hold for a step with `ifNew` or `ignoreRules`.
 */
export interface MessengerRules {
  /** The user's shared fields must match. Whoever is no member has no fields. */
  ifMember?: Filter;
  /** The conversation's meta must match. Absent meta has no fields. */
  ifMeta?: Filter;
}

export async function setRules({ caller, store }: Target, given: MessengerRules, options: CallOptions): Promise<void> {
  const rules = { memberFilter: given.ifMember, metaFilter: given.ifMeta };
  const request = { name: store, updateFields: ["rules"], options: { rules } };
  await caller.call("repeatable", StoreService.method.alterStore, request, options);
}
