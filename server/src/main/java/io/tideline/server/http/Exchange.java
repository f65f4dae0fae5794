package io.tideline.server.http;

import com.google.protobuf.Descriptors;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.server.access.Caller;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.access.UserPermit;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.service.error.Limits;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response, for a thread that may block. A caller who neither sends nor takes
 * anything ends each wait after {@link HttpPort#IDLE_MILLIS}, and has no longer than that for a
 * whole reply or message.
 *
 * <p>Threading: one thread.
 */
final class Exchange {

  /** Written at once: one frame of HTTP/2, one record of TLS. */
  private static final int WRITE_BYTES_MAX = 16 << 10;

  /** Room for a reply before any is written. */
  private static final int FIRST_BYTES = 512;

  /** Heap of a header, but for the characters of its name and value. */
  private static final int HEADER_BYTES = 128;

  private static final byte[] NOTHING = {};

  private final Request request;
  private final Response response;
  private final Callback done;
  private final @Nullable Caller pageCaller;
  private final Untaken refusals;
  private final MonotonicClock monotonic;

  /** Hands the exchange back to Jetty. */
  private Runnable ending;

  /** When the caller must have taken all up to the next flush; null until some of it is sent. */
  private @Nullable Timeout takenDue;

  /** What is written but not sent; dropped at each flush, for most tails are idle. */
  private byte[] unsent = NOTHING;

  private int unsentSize;

  /** Null unless an end user calls. */
  private @Nullable UserPermit user;

  /**
   * @param pageCaller as {@link SignIn#callerOf} tells it
   */
  Exchange(
      Request request,
      Response response,
      Callback done,
      @Nullable Caller pageCaller,
      Untaken refusals,
      MonotonicClock monotonic) {
    this.pageCaller = pageCaller;
    this.refusals = refusals;
    this.monotonic = monotonic;
    this.ending = done::succeeded;
    this.done = done;
    this.request = request;
    this.response = response;
  }

  @Nullable String header(String name) {
    return request.getHeaders().get(name);
  }

  /** The values of all headers of a name. */
  List<String> headers(String name) {
    return request.getHeaders().getValuesList(name);
  }

  /** Heap of the request's headers, which Jetty keeps until the response has ended. */
  long headerBytes() {
    long bytes = request.getHttpURI().getPathQuery().length();
    for (HttpField field : request.getHeaders()) {
      bytes += HEADER_BYTES + field.getName().length() + field.getValue().length();
    }
    return bytes;
  }

  /** Who calls, as gRPC's transport tells it. */
  Attributes attributes() {
    return attributes(request, pageCaller);
  }

  /** As above, of a request that is no call. */
  static Attributes attributes(Request request, @Nullable Caller pageCaller) {
    var connection = request.getConnectionMetaData();
    Attributes.Builder attributes =
        Attributes.newBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, connection.getRemoteSocketAddress())
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, connection.getLocalSocketAddress());
    EndPoint.SslSessionData tls = connection.getConnection().getEndPoint().getSslSessionData();
    if (tls != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.sslSession());
    }
    if (pageCaller != null) {
      attributes.set(Doorkeeper.PAGE_CALLER, pageCaller);
    }
    return attributes.build();
  }

  /** Runs the action if Jetty learns that the caller has gone; a quiet call is not ended. */
  void onGone(Runnable action) {
    request.addIdleTimeoutListener(timeout -> false);
    request.addFailureListener(failure -> action.run());
  }

  /** Says who sends the {@link #body}: an end user's is small, and counts against his limits. */
  void isOf(@Nullable UserPermit caller) {
    user = caller;
  }

  /** The request's body, which may have so many bytes, or fewer of an end user. It is unread. */
  RequestBody body(Descriptors.MethodDescriptor method, int bytesMax, HttpMemory.Share memory) {
    int ofUser =
        method.getInputType().equals(SyncInboxRequest.getDescriptor())
            ? Limits.DEVICE_REQUEST_BYTES_MAX
            : Limits.USER_REQUEST_BYTES_MAX;
    return new RequestBody(
        request, user == null ? bytesMax : Math.min(bytesMax, ofUser), memory, user);
  }

  /**
   * Sets status and type of the response, and returns its headers; they go with the first bytes.
   */
  HttpFields.Mutable respond(int status, String contentType) {
    response.setStatus(status);
    return response.getHeaders().put("Content-Type", contentType);
  }

  /** The response's body. Sends when enough is together, and at {@link #flush}. */
  OutputStream out() {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int written = 0; written < length; ) {
          if (unsentSize == WRITE_BYTES_MAX) {
            send(false);
          }
          int count = Math.min(length - written, WRITE_BYTES_MAX - unsentSize);
          if (unsentSize + count > unsent.length) {
            int room = Math.clamp(2L * (unsentSize + count), FIRST_BYTES, WRITE_BYTES_MAX);
            unsent = Arrays.copyOf(unsent, room);
          }
          System.arraycopy(bytes, offset + written, unsent, unsentSize, count);
          unsentSize += count;
          written += count;
        }
      }
    };
  }

  /** Returns when the network has taken all that was written. */
  void flush() throws IOException {
    send(false);
    unsent = NOTHING;
    takenDue = null;
  }

  /** Ends the response. */
  void finish() throws IOException {
    send(true);
  }

  /** Ends the response with a short body, as {@link #finishLater}: strangers can have these. */
  void refuse(byte[] body) {
    finishLater(body, refusals);
  }

  /** In place of writing and {@link #finish}: the body leaves when the call holds nothing more. */
  void finishLater(byte[] body, Untaken among) {
    ending = () -> among.send(body, response, done);
  }

  /** Hands the exchange back to Jetty, after the response was ended. */
  void succeeded() {
    ending.run();
  }

  /** Hands it back without a whole response: the caller's stream is cut, and nothing is logged. */
  void failed(Throwable why) {
    done.failed(new EofException(why));
  }

  private void send(boolean last) throws IOException {
    if (takenDue == null) {
      takenDue = monotonic.after(HttpPort.IDLE_MILLIS, TimeUnit.MILLISECONDS);
    }
    Callback.Completable taken = new Callback.Completable();
    try {
      response.write(last, ByteBuffer.wrap(unsent, 0, unsentSize), taken);
      taken.get(takenDue.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the node stops", e);
    } catch (TimeoutException e) {
      throw new IOException("the caller takes too little", e);
    } catch (ExecutionException | RuntimeException e) {
      throw new IOException("the caller has gone", e);
    }
    unsentSize = 0;
  }
}
