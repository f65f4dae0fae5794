package io.tideline.client;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Hands messages that the client encodes itself to gRPC, which copies them once. */
final class EncodedMessages implements MethodDescriptor.Marshaller<byte[]> {

  @Override
  public InputStream stream(byte[] request) {
    return new Drained(request);
  }

  @Override
  public byte[] parse(InputStream request) {
    try {
      return request.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** For any other stream, gRPC makes a buffer of 8 KiB and copies through that. */
  private static final class Drained extends ByteArrayInputStream
      implements Drainable, KnownLength {

    Drained(byte[] bytes) {
      super(bytes);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int size = count - pos;
      target.write(buf, pos, size);
      pos = count;
      return size;
    }
  }
}
