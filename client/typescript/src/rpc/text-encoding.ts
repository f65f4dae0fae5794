import { configureTextEncoding, getTextEncoding } from "@bufbuild/protobuf/wire";

const MARKED = Uint8Array.of(0xef, 0xbb, 0xbf);

/**
 * Protobuf-ES drops U+FEFF at the start of a string, which would change a text or name another timeline. Its only
 * setting for that is global, and no other string is affected.
 */
export function keepByteOrderMarks(): void {
  const usual = getTextEncoding();
  if (usual.decodeUtf8(MARKED) !== "") return;
  configureTextEncoding({
    checkUtf8: (text) => usual.checkUtf8(text),
    encodeUtf8: (text) => usual.encodeUtf8(text),
    decodeUtf8: (bytes, fatal) =>
      bytes[0] === MARKED[0]
        ? new TextDecoder("utf-8", { ignoreBOM: true, fatal }).decode(bytes)
        : usual.decodeUtf8(bytes, fatal),
  });
}
