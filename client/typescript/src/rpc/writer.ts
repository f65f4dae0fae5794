import type { WireType } from "@bufbuild/protobuf/wire";

/** Writes protobuf into one buffer. The writer of Protobuf-ES allocates several for each field. Node.js only. */
export class Writer {
  #buffer = Buffer.allocUnsafe(512);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  tag(field: number, type: WireType): this {
    return this.varint((field << 3) | type);
  }

  /** @param value a safe integer, not negative */
  varint(value: number): this {
    this.#reserve(8);
    this.#length = this.#putVarint(this.#length, value);
    return this;
  }

  string(text: string): this {
    const size = Buffer.byteLength(text);
    this.varint(size).#reserve(size);
    this.#length += this.#buffer.write(text, this.#length);
    return this;
  }

  bytes(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Begins a nested message. Pass the result to `end`. */
  begin(): number {
    return this.varint(0).#length;
  }

  end(start: number): void {
    const size = this.#length - start;
    // Beyond the one byte that `begin` has left for the size.
    const extra = Math.floor((31 - Math.clz32(size | 1)) / 7);
    if (extra > 0) {
      this.#reserve(extra);
      this.#buffer.copyWithin(start + extra, start, this.#length);
      this.#length += extra;
    }
    this.#putVarint(start - 1, size);
  }

  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  #putVarint(offset: number, value: number): number {
    for (; value > 0x7f; value = Math.floor(value / 0x80)) this.#buffer[offset++] = (value & 0x7f) | 0x80;
    this.#buffer[offset] = value;
    return offset + 1;
  }

  #reserve(size: number): void {
    if (this.#length + size <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.#length + size));
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}
