// How a step holds a value of a graph.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import type { SerializerProtocol } from "@langchain/langgraph-checkpoint";
import type { Pieces, Ranges } from "./pieces.js";

/** A small value itself, the pieces of a large one, or the pieces of a list's elements. */
export type Held = { type: string; base64: string } | { whole: Ranges } | { elements: Ranges };

/** Every later checkpoint repeats a channel's inline value. */
const CHANNEL_INLINE_BYTES_MAX = 512;

/** What is stored only once may be larger, which keeps the ranges of lists unbroken. */
const ONCE_INLINE_BYTES_MAX = 32 << 10;

export class Values {
  constructor(
    private readonly serde: SerializerProtocol,
    private readonly pieces: Pieces,
  ) {}

  /** Holds a channel's value, and shares pieces with its value in the parent checkpoint. */
  async holdChannel(value: unknown, ofParent: Held | undefined): Promise<Held> {
    const earlier =
      ofParent && ("whole" in ofParent ? ofParent.whole : "elements" in ofParent ? ofParent.elements : []);
    // An entry for each number of a vector would cost far more than the vector.
    if (Array.isArray(value) && value.some((element) => typeof element !== "number")) {
      const elements = await Promise.all(Array.from(value, (element) => this.serde.dumpsTyped(element)));
      const size = elements.reduce((sum, [, data]) => sum + data.length, 0);
      if (size > CHANNEL_INLINE_BYTES_MAX) return { elements: await this.pieces.write(elements, earlier) };
    }
    return this.hold(value, CHANNEL_INLINE_BYTES_MAX, earlier);
  }

  async hold(value: unknown, inlineBytesMax = ONCE_INLINE_BYTES_MAX, earlier?: Ranges): Promise<Held> {
    const [type, data] = await this.serde.dumpsTyped(value);
    if (data.length <= inlineBytesMax) return { type, base64: base64Encode(data) };
    return { whole: await this.pieces.write([[type, data]], earlier) };
  }

  async load(held: Held): Promise<unknown> {
    if ("base64" in held) return this.serde.loadsTyped(held.type, base64Decode(held.base64));
    if ("whole" in held) return this.serde.loadsTyped(...(await this.pieces.readOne(held.whole)));
    return Promise.all((await this.pieces.read(held.elements)).map((element) => this.serde.loadsTyped(...element)));
  }
}
