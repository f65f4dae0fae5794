import type { Caller } from "../rpc/caller.js";

/** The store that a call is about, and the way there. */
export interface Target {
  readonly caller: Caller;
  readonly store: string;
}
