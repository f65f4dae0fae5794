package io.tideline.server.identifier;

/** An identifier encodes to more bytes than {@link IdentifierCodec} allows. */
public final class IdentifierTooLargeException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final int encodedBytes;
  private final int bytesMax;

  IdentifierTooLargeException(int encodedBytes, int bytesMax) {
    super("identifier encodes to " + encodedBytes + " bytes, more than " + bytesMax);
    this.encodedBytes = encodedBytes;
    this.bytesMax = bytesMax;
  }

  public int encodedBytes() {
    return encodedBytes;
  }

  public int bytesMax() {
    return bytesMax;
  }
}
