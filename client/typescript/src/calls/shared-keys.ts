// Programs share one `{ key, timeoutMs }` among calls, and in 0.4 `appendAll` ignored that key. A second batch with such
// an object is no repetition of the first.

/** The messages of a batch, each under a name for its store, timeline and number. */
export type Places = readonly (readonly [place: string, message: Uint8Array])[];

/** What the running and the successful calls have sent with one object of options. */
interface Use {
  readonly key: string;
  readonly hashes: Map<string, number>;
  isShared: boolean;
  hasWarned: boolean;
}

/** Bounds the memory of a long-lived object. Beyond it, a node refuses another message with MESSAGE_KEY_REUSED. */
const PLACES_MAX = 10_000;

const uses = new WeakMap<object, Use>();

/** Writes with the key of the options, or without it once they have come with two messages for one place. */
export async function unlessShared<T>(
  options: { key?: string },
  places: () => Places,
  write: (key: string | undefined) => Promise<T>,
): Promise<T> {
  const { key } = options;
  if (key === undefined) return write(undefined);
  const use = useOf(options, key);
  const hashes = places().map(([place, message]) => ({ place, hash: hashOf(message) }));
  use.isShared ||= hashes.some(({ place, hash }) => (use.hashes.get(place) ?? hash) !== hash);
  if (use.isShared) return write(undefined);

  const fresh = hashes.filter(({ place }) => !use.hashes.has(place));
  if (fresh.length < hashes.length && !use.hasWarned) {
    use.hasWarned = true;
    console.warn(
      `Tideline: appendAll got the same messages again with the key ${JSON.stringify(key)}, and stores them once. ` +
        "To store them twice, give each call its own key, or none.",
    );
  }
  for (const { place, hash } of fresh.slice(0, PLACES_MAX - use.hashes.size)) use.hashes.set(place, hash);
  try {
    return await write(key);
  } catch (error) {
    // The next call is a repetition, even if it corrects an item.
    for (const { place } of fresh) use.hashes.delete(place);
    throw error;
  }
}

function useOf(options: object, key: string): Use {
  const known = uses.get(options);
  if (known?.key === key) return known;
  const use: Use = { key, hashes: new Map(), isShared: false, hasWarned: false };
  uses.set(options, use);
  return use;
}

/** FNV-1a. After a collision, the node refuses the item. */
function hashOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash;
}
