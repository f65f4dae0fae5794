// The filters of a user's reads. Each call has a `where`, whose subject differs, so all obey the two longer names too.
import { type Filter, filter } from "../data/filters.js";

export interface MessageFilters {
  /** Only messages that match. */
  whereMessage?: Filter;
}

export interface MemberFilters {
  /** Only conversations in which the user's fields match, such as those without "muted". */
  whereMember?: Filter;
}

/** The filter that holds if both do. */
export function both(one: Filter | undefined, other: Filter | undefined): Filter | undefined {
  return one && other ? filter.and(one, other) : (one ?? other);
}
