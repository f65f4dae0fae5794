package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import com.google.protobuf.Descriptors.Descriptor;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.UserPermit;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * The body of one request on its way to the wire form: as it arrives, inflated, and in UTF-8. The
 * size limit holds after each step. Each step leaves its result counted in the call's memory, in
 * place of what it was given.
 *
 * <p>A body that is too large, too slow or broken, or for which there is no room, is a {@link
 * FailureException}.
 *
 * <p>Threading: the call's thread.
 */
final class RequestBody {

  /** A body holds memory while it arrives. Enough for the largest at two megabits a second. */
  private static final long SECONDS_MAX = 40;

  /** Room for a body before any of it has come. */
  private static final int FIRST_BYTES = 512;

  private final Request request;
  private final int bytesMax;
  private final HttpMemory.Share memory;
  private final @Nullable UserPermit user;

  /**
   * @param user null unless an end user calls, whose body counts against their limits
   */
  RequestBody(Request request, int bytesMax, HttpMemory.Share memory, @Nullable UserPermit user) {
    this.request = request;
    this.bytesMax = bytesMax;
    this.memory = memory;
    this.user = user;
  }

  /**
   * Reads all of it, and undoes its {@code Content-Encoding}. Memory is taken as it arrives, not as
   * it is announced.
   *
   * @throws IOException if the caller has gone
   */
  byte[] read() throws IOException {
    requireNotAnnouncedTooLarge();
    byte[] body = receive(Content.Source.asInputStream(request));
    return Gzip.isNamed(request.getHeaders().get(Headers.ENCODING)) ? inflate(body) : body;
  }

  /** As {@link #read}, whatever its encoding. Most have come whole, and need no timer. */
  byte[] readAsSent() throws IOException {
    requireNotAnnouncedTooLarge();
    byte[] first = readArrived();
    return first.length == request.getLength()
        ? first
        : receive(
            new SequenceInputStream(
                new ByteArrayInputStream(first), Content.Source.asInputStream(request)));
  }

  private void requireNotAnnouncedTooLarge() {
    if (request.getLength() > bytesMax) {
      throw tooLarge("");
    }
  }

  /** One buffer at most. Jetty tells the next read of a failure again. */
  private byte[] readArrived() {
    Content.Chunk chunk = request.read();
    if (chunk == null) {
      return new byte[0];
    }
    try {
      reserve(chunk.remaining());
      byte[] bytes = new byte[chunk.remaining()];
      chunk.getByteBuffer().get(bytes);
      return bytes;
    } finally {
      chunk.release();
    }
  }

  private byte[] receive(InputStream in) throws IOException {
    // By a timer: bytes that are not the body's, such as trailers, keep a read from timing out.
    Scheduler.Task late =
        request
            .getComponents()
            .getScheduler()
            .schedule(
                () -> request.fail(new TimeoutException("the body is late")),
                SECONDS_MAX,
                TimeUnit.SECONDS);
    try {
      return readAll(in, "");
    } catch (FailureException | AccessRefusal refused) {
      throw refused;
    } catch (IOException | RuntimeException e) {
      if (e.getCause() instanceof TimeoutException) {
        throw tooSlow();
      }
      if (e instanceof HttpException || e.getCause() instanceof HttpException) {
        throw malformed("the body ends early or its chunks are broken", "send it again");
      }
      throw new IOException("the caller has gone", e);
    } finally {
      late.cancel();
    }
  }

  /** Undoes gzip. Connect's clients do not compress a message without bytes. */
  byte[] inflate(byte[] packed) {
    if (packed.length == 0) {
      return packed;
    }
    try (InputStream in = new Gzip(packed)) {
      byte[] plain = readAll(in, " once it is inflated");
      memory.release(packed.length);
      return plain;
    } catch (IOException e) {
      String why = e.getMessage() == null ? "it is cut off" : e.getMessage();
      throw malformed(
          "the request is not valid gzip (" + why + ")",
          "compress it with gzip, or send it without an encoding");
    }
  }

  /** The wire form of a message that is this body, or is in it. */
  byte[] toWire(Codec codec, Descriptor type, byte[] message) {
    if (codec == Codec.JSON) {
      JsonText.requireUtf8(request.getHeaders().get("Content-Type"));
    }
    return codec.toWire(type, message, memory);
  }

  private byte[] readAll(InputStream in, String form) throws IOException {
    byte[] bytes = {};
    int size = 0;
    for (int count = 0; count >= 0; count = in.read(bytes, size, bytes.length - size)) {
      size += count;
      if (size > bytesMax) {
        throw tooLarge(form);
      }
      if (size == bytes.length) {
        int room = Math.clamp(2L * size, FIRST_BYTES, bytesMax + 1);
        reserve(room - size);
        bytes = Arrays.copyOf(bytes, room);
      }
    }
    memory.release(bytes.length - size);
    return Arrays.copyOf(bytes, size);
  }

  private void reserve(int bytes) {
    if (user != null) {
      user.arrives(bytes);
    }
    memory.reserve(bytes);
  }

  private FailureException tooLarge(String form) {
    return Failure.of(
            ERROR_REASON_TOO_LARGE,
            "the request has more than "
                + bytesMax
                + " bytes"
                + form
                + "; nothing was done; send several smaller ones")
        .withField("request")
        .withValue("more than " + bytesMax + " bytes")
        .withLimit(bytesMax + " bytes")
        .toException();
  }

  private static FailureException tooSlow() {
    return Failure.of(
            ERROR_REASON_DEADLINE_EXCEEDED,
            "the request did not arrive within "
                + SECONDS_MAX
                + " s; nothing was done; send smaller ones")
        .withField("request")
        .withLimit(SECONDS_MAX + " s")
        .toException();
  }

  private static FailureException malformed(String what, String remedy) {
    return Failure.of(ERROR_REASON_MALFORMED_REQUEST, what + "; nothing was done; " + remedy)
        .withField("request")
        .toException();
  }
}
