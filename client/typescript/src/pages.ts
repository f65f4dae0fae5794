import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { encodeText } from "./data/scalars.js";
import { invalid } from "./errors.js";
import type { CallOptions } from "./rpc/caller.js";

export interface PageOptions extends CallOptions {
  /** Items in each call to the node, at most 1,000. */
  pageSize?: number;
}

export interface Page<T> {
  items: T[];
  /** The token of the next page, or undefined after the last. It is safe in a URL. */
  next: string | undefined;
}

/** A result of any length. Each iteration begins anew, and fetches a page only when it needs one. */
export class Pages<T, P extends Page<T> = Page<T>> implements AsyncIterable<T> {
  readonly #fetch: (token: string | undefined) => Promise<P>;

  constructor(fetch: (token: string | undefined) => Promise<P>) {
    this.#fetch = fetch;
  }

  /** The page that an earlier one of the same request names. Without a token, or with an empty one, the first. */
  page(token?: string | null): Promise<P> {
    return this.#fetch(token === null || token === "" ? undefined : token);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void> {
    let token: string | undefined;
    do {
      const { items, next } = await this.page(token);
      yield* items;
      token = next;
    } while (token !== undefined);
  }

  /** All items, or the first `limit`. */
  async toArray(limit = Infinity): Promise<T[]> {
    const items: T[] = [];
    if (limit < 1) return items;
    for await (const item of this) {
      if (items.push(item) >= limit) break;
    }
    return items;
  }
}

const BASE64_URL = /^[\w-]*$/;
const isBase64Url = (text: string) => BASE64_URL.test(text) && text.length % 4 !== 1;

/** The position of a device, or of a reader of changes. */
export function encodePosition(position: string | null | undefined): Uint8Array {
  const text = encodeText(position ?? "", "position");
  if (isBase64Url(text)) return base64Decode(text);
  throw invalid("INVALID_TOKEN", "position", JSON.stringify(text), "the `position` of an earlier page");
}

export function decodePosition(position: Uint8Array): string {
  return base64Encode(position, "url");
}

export function encodePageToken(token = ""): Uint8Array {
  if (isBase64Url(token)) return base64Decode(token);
  throw invalidPageToken(token);
}

export function decodePageToken(token: Uint8Array): string | undefined {
  return token.length > 0 ? base64Encode(token, "url") : undefined;
}

export function invalidPageToken(token: string): Error {
  return invalid("INVALID_TOKEN", "page_token", JSON.stringify(token), "the `next` of an earlier page");
}
