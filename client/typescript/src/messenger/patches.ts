import { TidelineError } from "../errors.js";

/** Applies `SyncInboxResponse.position_patch` to the previous position, which stays as it is. */
export function applyPatch(previous: Uint8Array, patch: Uint8Array): Uint8Array {
  const next = new Uint8Array(previous.length + patch.length);
  let [inPatch, inPrevious, size] = [0, 0, 0];
  const misfit = () =>
    new TidelineError("INTERNAL", `the node's patch does not fit a position of ${previous.length} bytes`);
  const varint = () => {
    for (let value = 0, weight = 1; ; weight *= 0x80) {
      const byte = patch[inPatch++];
      if (byte === undefined || weight > 2 ** 28) throw misfit();
      value += (byte & 0x7f) * weight;
      if (byte < 0x80) return value;
    }
  };
  const append = (bytes: Uint8Array) => {
    next.set(bytes, size);
    size += bytes.length;
  };
  while (inPatch < patch.length) {
    const [keep, drop, add] = [varint(), varint(), varint()];
    if (inPrevious + keep + drop > previous.length || inPatch + add > patch.length) throw misfit();
    append(previous.subarray(inPrevious, inPrevious + keep));
    append(patch.subarray(inPatch, inPatch + add));
    inPrevious += keep + drop;
    inPatch += add;
  }
  append(previous.subarray(inPrevious));
  return next.subarray(0, size);
}
