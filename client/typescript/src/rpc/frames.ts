// gRPC's frames: a flag for compression, four bytes of length, and the message.

const HEADER_BYTES = 5;

/** Twice what a node sends. */
const MESSAGE_BYTES_MAX = 8 << 20;

export function frame(message: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

/** Finds the messages in the chunks of a stream. */
export class Deframer {
  #chunks: Buffer[] = [];
  #missing = HEADER_BYTES;

  /** Returns the messages that this chunk completes. */
  push(chunk: Buffer): Uint8Array[] {
    this.#chunks.push(chunk);
    this.#missing -= chunk.length;
    if (this.#missing > 0) return [];
    const messages = [];
    let rest = Buffer.concat(this.#chunks);
    for (let size = frameSize(rest); size <= rest.length; size = frameSize(rest)) {
      messages.push(new Uint8Array(rest.buffer, rest.byteOffset + HEADER_BYTES, size - HEADER_BYTES));
      rest = rest.subarray(size);
    }
    this.#chunks = [rest];
    this.#missing = frameSize(rest) - rest.length;
    return messages;
  }
}

/** As far as it is known. */
function frameSize(bytes: Buffer): number {
  if (bytes.length < HEADER_BYTES) return HEADER_BYTES;
  const size = bytes.readUInt32BE(1);
  if (bytes[0] !== 0 || size > MESSAGE_BYTES_MAX) throw new Error("the reply is no plain gRPC message");
  return HEADER_BYTES + size;
}
