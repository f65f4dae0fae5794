// Values of any size, in the timeline (owner, "values"). Each is cut into pieces, and its last piece has its hash.
import { base64Encode } from "@bufbuild/protobuf/wire";
import { promised, TidelineError } from "../errors.js";
import type { Store } from "../store.js";

/** A value's type, as its serializer names it, and its bytes. */
export type Serialized = [type: string, data: Uint8Array];

/**
 * Ids of pieces, in pairs: the distance from the end of the range before, and a count. Ids 5, 6 and 9 are [5, 2, 2, 1].
 * Every checkpoint repeats the ranges of its lists, and distances are shorter than ids.
 */
export type Ranges = number[];

interface Piece {
  data: Uint8Array;
  type?: string;
  hash?: string;
}

/** Half of what a message may have. */
const PIECE_BYTES_MAX = 512 << 10;

/** To read so many unwanted pieces usually costs less than another call. */
const GAP_MAX = 8;

export class Pieces {
  readonly #store: Store<Piece>;
  readonly #timeline: [string, string];

  constructor(store: Store<object>, owner: string, part = "values") {
    this.#store = store;
    this.#timeline = [owner, part];
  }

  /** Appends those values that are not among the `earlier` ones, and returns the ranges of all. */
  async write(values: readonly Serialized[], earlier: Ranges = []): Promise<Ranges> {
    const known = new Map<string, number[]>();
    for (const { ids, last } of await this.#load(earlier, ["hash"])) known.set(promised(last.hash), ids);

    const fresh: { message: Piece; ids: number[] }[] = [];
    const idsOfValues: number[][] = [];
    for (const [type, data] of values) {
      const hash = `${type}/${base64Encode(new Uint8Array(await crypto.subtle.digest("SHA-256", data.slice())))}`;
      let ids = known.get(hash);
      if (!ids) {
        known.set(hash, (ids = []));
        for (const message of cut(data, { type, hash })) fresh.push({ message, ids });
      }
      idsOfValues.push(ids);
    }
    const appended = await this.#store.appendAll(fresh.map(({ message }) => ({ timeline: this.#timeline, message })));
    appended.forEach(({ id }, index) => promised(fresh[index]).ids.push(Number(id)));
    return toRanges(idsOfValues.flat());
  }

  /** Fails with NOT_RETAINED if a piece is missing. */
  async read(ranges: Ranges): Promise<Serialized[]> {
    return (await this.#load(ranges)).map(({ parts, last }) => [promised(last.type), join(parts)]);
  }

  async readOne(ranges: Ranges): Promise<Serialized> {
    return promised((await this.read(ranges))[0]);
  }

  async delete(ranges: Ranges): Promise<void> {
    for (const id of toIds(ranges)) await this.#store.delete(this.#timeline, id);
  }

  async #load(ranges: Ranges, fields?: string[]) {
    const wanted = toIds(ranges);
    const found = new Map<number, Partial<Piece>>();
    for (const span of spansOf(wanted)) {
      for await (const { id, message } of this.#store.scan(this.#timeline, { ...span, fields, pageSize: 1000 })) {
        found.set(Number(id), message);
      }
    }
    const values = [];
    let ids: number[] = [];
    let parts: Uint8Array[] = [];
    for (const id of wanted) {
      const piece = found.get(id);
      if (!piece) throw this.#missing(id);
      ids.push(id);
      if (piece.data) parts.push(piece.data);
      if (piece.hash === undefined) continue;
      values.push({ ids, parts, last: piece });
      [ids, parts] = [[], []];
    }
    if (ids.length > 0) throw this.#missing(promised(ids.at(-1)));
    return values;
  }

  #missing(id: number): TidelineError {
    const timeline = JSON.stringify(this.#timeline);
    return new TidelineError("NOT_RETAINED", `piece ${id} of ${timeline} in store ${this.#store.name} is missing`);
  }
}

function cut(data: Uint8Array, ofLast: Omit<Piece, "data">): Piece[] {
  const pieces: Piece[] = [];
  let start = 0;
  for (; start + PIECE_BYTES_MAX < data.length; start += PIECE_BYTES_MAX) {
    pieces.push({ data: data.subarray(start, start + PIECE_BYTES_MAX) });
  }
  return [...pieces, { data: data.subarray(start), ...ofLast }];
}

function join(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}

function toRanges(ids: readonly number[]): Ranges {
  const pairs: [distance: number, count: number][] = [];
  let end = 0;
  for (const id of ids) {
    const last = pairs.at(-1);
    if (last && id === end) last[1]++;
    else pairs.push([id - end, 1]);
    end = id + 1;
  }
  return pairs.flat();
}

function toIds(ranges: Ranges): number[] {
  const ids: number[] = [];
  let next = 0;
  ranges.forEach((number, index) => {
    if (index % 2 === 0) next += number;
    else for (let count = 0; count < number; count++) ids.push(next++);
  });
  return ids;
}

function spansOf(ids: readonly number[]) {
  const spans: { from: number; to: number }[] = [];
  for (const id of ids.toSorted((one, other) => one - other)) {
    const last = spans.at(-1);
    if (last && id <= last.to + GAP_MAX) last.to = id + 1;
    else spans.push({ from: id, to: id + 1 });
  }
  return spans;
}
