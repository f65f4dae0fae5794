package io.tideline.client;

import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Follows what is new for a device. Get it from {@link Messenger#tail}.
 *
 * <p>A stream that breaks goes on from its last page, on whatever node answers. A page without
 * events comes when it has caught up, and every 15 seconds. Thread-safe.
 */
public final class DeviceTail implements AutoCloseable {

  /** Guarded by the stream. */
  private final SyncInboxRequest.Builder request;

  private final ResumingStream<?, ?, DevicePage> stream;

  DeviceTail(ClientCore core, CallSettings settings, SyncInboxRequest first) {
    this.request = first.toBuilder();
    this.stream =
        new ResumingStream<>(
            core,
            settings,
            first.getStore(),
            InboxServiceGrpc.getTailInboxMethod(),
            request::build,
            this::read);
  }

  DeviceTail begin(@Nullable DevicePage first) {
    stream.begin(first);
    return this;
  }

  /**
   * The next page, waited for at most so long. End a loop when {@link #isClosed}.
   *
   * @return empty if there was none in time, or the tail is closed
   * @throws TidelineException if the tail is refused, such as with INVALID_TOKEN. Other failures
   *     are retried for ever
   */
  public Optional<DevicePage> next(Duration timeout) throws InterruptedException {
    return stream.next(timeout);
  }

  /** Whether this tail or its client was closed. */
  public boolean isClosed() {
    return stream.isClosed();
  }

  /** Ends the stream; safe to call again. */
  @Override
  public void close() {
    stream.close();
  }

  private Optional<DevicePage> read(SyncInboxResponse reply) {
    DevicePage page = new DevicePage(request, reply);
    request.setPosition(page.position().bytes);
    return Optional.of(page);
  }
}
