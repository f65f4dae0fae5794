package io.tideline.server.http;

import io.tideline.server.service.error.FailureException;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.function.BiConsumer;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * A request to an {@link Adapter}, of which only the headers have been read.
 *
 * <p>Threading: one thread.
 */
public final class AdapterRequest {

  private final Request request;
  private final HttpMemory.Share memory;

  AdapterRequest(Request request, HttpMemory.Share memory) {
    this.request = request;
    this.memory = memory;
  }

  public String method() {
    return request.getMethod();
  }

  /** With the query, if it has one. */
  public String path() {
    return String.valueOf(request.getHttpURI().getPathQuery());
  }

  public @Nullable String header(String name) {
    return request.getHeaders().get(name);
  }

  /** Tells each name, in lower case, and its value. */
  public void forEachHeader(BiConsumer<String, String> to) {
    for (HttpField field : request.getHeaders()) {
      to.accept(field.getLowerCaseName(), field.getValue());
    }
  }

  /** Whether it came over TLS. */
  public boolean isEncrypted() {
    return request.getConnectionMetaData().getConnection().getEndPoint().isSecure();
  }

  public @Nullable SocketAddress remoteAddress() {
    return request.getConnectionMetaData().getRemoteSocketAddress();
  }

  /**
   * Reads the body as it was sent, and counts it as it arrives.
   *
   * @throws FailureException if it is too large, too slow or broken, or there is no room for it
   * @throws IOException if the caller has gone
   */
  public byte[] body(int bytesMax) throws IOException {
    long before = memory.heldBytes();
    try {
      return new RequestBody(request, bytesMax, memory, null).readAsSent();
    } catch (FailureException refused) {
      // Its rest may take long to come, and others need the room.
      memory.release(memory.heldBytes() - before);
      throw refused;
    }
  }

  /**
   * Counts memory until the caller has taken the reply.
   *
   * @throws FailureException IN_FLIGHT_BYTES
   */
  public void reserve(long bytes) {
    memory.reserve(bytes);
  }
}
