// The filters of a user's reads. Each call also obeys its older `where`, whose subject differs from call to call.
import type { Filter } from "../data/filters.js";

export interface MessageFilters {
  /** Only messages that match. A page may then be short, and not be the last. */
  whereMessage?: Filter;
}

export interface MemberFilters {
  /** Only conversations in which the user's fields match, such as those without "muted". */
  whereMember?: Filter;
}
