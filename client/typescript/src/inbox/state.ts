import { invalid } from "../errors.js";

/** Where a device stands. Conversations are named by `keyOf`. */
export interface State {
  /** The last inbox id that is done with. */
  inbox: bigint;
  /** The last id that the device has of each conversation. */
  positions: Map<string, bigint>;
  /** Set while the conversations are read, in the order of their keys; those up to `through` are done. */
  fallBack?: { resumeAfter: bigint; through: string };
}

/** Devices store this text, so every later version must read it. */
type Stored = [version: 1, inbox: string, positions: [string, string][], fallBack?: [string, string]];

export function encodeState({ inbox, positions, fallBack }: State): string {
  const stored: Stored = [1, String(inbox), Array.from(positions, ([key, id]) => [key, String(id)])];
  if (fallBack) stored[3] = [String(fallBack.resumeAfter), fallBack.through];
  return JSON.stringify(stored);
}

export function decodeState(text: string | undefined): State {
  if (text === undefined) return { inbox: 0n, positions: new Map() };
  try {
    const [, inbox, positions, fallBack] = JSON.parse(text) as Stored;
    const state = {
      inbox: BigInt(inbox),
      positions: new Map(positions.map(([key, id]) => [key, BigInt(id)])),
      fallBack: fallBack && { resumeAfter: BigInt(fallBack[0]), through: fallBack[1] },
    };
    if (encodeState(state) !== text) throw new SyntaxError("another version or form");
    return state;
  } catch (cause) {
    throw Object.assign(invalid("INVALID_TOKEN", "state", text, "the state of a batch, in format 1"), { cause });
  }
}
