package io.tideline.server.service.tail;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The tail of a device. It has one place, which news of the inbox or of any of the user's large
 * groups wakes. Each read is a whole pull.
 */
public final class InboxFeed implements Feed {
  /** Pulls as InboxService.SyncInbox does. */
  public interface Source {
    Pulled pull(SyncInboxRequest request, CallContext context) throws Exception;
  }

  /**
   * @param groups the conversations whose news does not reach the inbox
   */
  public record Pulled(
      SyncInboxResponse reply, StoreDescriptor conversations, Set<ByteString> groups) {}

  private final Source source;

  /** With the reader's position. Guarded by the stream's lock. */
  private SyncInboxRequest request;

  // Confined to the one read at a time.
  private final Set<ByteString> watched = new HashSet<>();
  private long heldBytes;
  private @Nullable Extras extras;

  public InboxFeed(SyncInboxRequest request, Source source) {
    this.request = request;
    this.source = source;
    this.heldBytes = request.getSerializedSize();
  }

  public OpenStream open(
      Tails tails, DeliveryStores stores, byte[] user, CallContext context, Outbound out) {
    return tails.open(
        Tails.Subject.of(stores.inboxes(), user, heldBytes),
        stores.conversations(),
        this,
        context,
        out);
  }

  @Override
  public void opened(Extras ofTheTail) {
    extras = ofTheTail;
  }

  @Override
  public Read next(List<Integer> places, ReadOptions options) {
    SyncInboxRequest asked = request;
    return context -> {
      Pulled pulled = source.pull(asked, context);
      // A new group may have got an entry between its read and its watch.
      boolean hasNewGroups = grow(pulled);
      return new Events(pulled.reply(), hasNewGroups || pulled.reply().getHasMore());
    };
  }

  /** Takes what the new position needs; whether it has begun to watch a group. */
  private boolean grow(Pulled pulled) {
    Extras more = Objects.requireNonNull(extras);
    int bytes = pulled.reply().getPosition().size();
    if (bytes > heldBytes) {
      more.hold(bytes);
      heldBytes += bytes;
    }
    int before = watched.size();
    for (ByteString group : pulled.groups()) {
      if (watched.add(group)) {
        more.watch(pulled.conversations(), group.toByteArray());
      }
    }
    return watched.size() > before;
  }

  private final class Events implements Page {
    private final SyncInboxResponse reply;
    private final boolean hasMore;

    Events(SyncInboxResponse reply, boolean hasMore) {
      this.reply = reply;
      this.hasMore = hasMore;
    }

    @Override
    public ByteString sessionToken() {
      return ByteString.EMPTY;
    }

    @Override
    public @Nullable ItemError error(int index) {
      return null;
    }

    @Override
    public Message errorEvent(int index) {
      throw new IllegalStateException("a pull fails as a whole");
    }

    @Override
    public Left take(int index, ByteString shown, Consumer<Message> out) {
      if (reply.getEventsCount() > 0) {
        out.accept(reply);
      }
      request = request.toBuilder().setPosition(reply.getPosition()).build();
      return hasMore ? Left.MORE : Left.NOTHING;
    }
  }

  @Override
  public Message heartbeat(long timeMillis, List<CoverageStatus> statuses, ByteString shown) {
    return SyncInboxResponse.newBuilder()
        .setPosition(request.getPosition())
        .setHasMore(statuses.getFirst() != CoverageStatus.COVERAGE_STATUS_COMPLETE)
        .build();
  }
}
