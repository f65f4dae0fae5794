package io.tideline.server.service.tail;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.validate.UserValidator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The tail of a device. It has one place, which news of the inbox or of any of the user's large
 * groups wakes. Each read is a pull, without the inbox and the groups that have no news. Read marks
 * wake only a device with state.
 */
public final class InboxFeed implements Feed {
  /** Pulls as InboxService.SyncInbox does. */
  public interface Source {
    /**
     * @param isInboxQuiet whether the last pull was complete, and the inbox has had no news since,
     *     except for hints that this node holds
     * @param isWokenHere whether this node's replica of the inbox wakes the tail with all that it
     *     applies. What it lacks then comes with a later pull, so this one need not wait for that.
     */
    Pulled pull(
        SyncInboxRequest request,
        GroupChoice groups,
        boolean isInboxQuiet,
        boolean isWokenHere,
        CallContext context)
        throws Exception;
  }

  /** Chooses the large groups that a pull reads, in the given order. */
  public interface GroupChoice {
    List<ByteString> of(Set<ByteString> followed);
  }

  /** Gives a reply the form that the device has asked for. */
  public interface Form {
    /**
     * @param held the position that the device has
     */
    SyncInboxResponse of(ByteString held, SyncInboxResponse reply);
  }

  /**
   * @param events an encoded reply with the events; empty if there are none
   * @param reply its other fields
   * @param groups the conversations whose news does not reach the inbox; the set never changes
   * @param finished those that were read to their end, and whether the user has left each
   */
  public record Pulled(
      ByteString events,
      SyncInboxResponse reply,
      StoreDescriptor conversations,
      Set<ByteString> groups,
      Map<ByteString, Boolean> finished) {}

  /** With large groups, the source also keeps the position parsed. */
  private static final long PARSED_GROWTH = 4;

  private final Source source;
  private final Form form;
  private final DeliveryStores stores;
  private final byte[] user;

  /** With the reader's position. Guarded by the stream's lock. */
  private SyncInboxRequest request;

  /** The last position that the reader was sent. Guarded by the stream's lock. */
  private ByteString sentPosition;

  // Since the last read began. Any thread sets them.
  private final AtomicBoolean inboxHasNews = new AtomicBoolean(true);
  private final AtomicBoolean hasNewHints = new AtomicBoolean();

  /** Whether the last read was sent, and has left nothing. Guarded by the stream's lock. */
  private boolean isComplete;

  // Confined to the one read at a time.

  private long heldBytes;
  private @Nullable Extras extras;
  private @Nullable WatchedGroups groups;

  /**
   * @param given the position that the reader has sent
   */
  public InboxFeed(
      SyncInboxRequest request,
      DeliveryStores stores,
      byte[] user,
      Source source,
      ByteString given,
      Form form) {
    this.stores = stores;
    this.user = user;
    this.sentPosition = given;
    this.form = form;
    this.request = request;
    this.source = source;
    this.heldBytes = request.getSerializedSize();
  }

  public OpenStream open(Tails tails, CallContext context, Outbound out) {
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
    groups =
        new WatchedGroups(
            ofTheTail,
            user,
            request.getWithState()
                ? UserValidator.requireReader(request.getUser()).getBytes(UTF_8)
                : null);
    List<byte[]> keys =
        new ArrayList<>(List.of(TimelineWatchers.hintsOf(user), TimelineWatchers.stateOf(user)));
    if (request.getWithState()) {
      keys.add(TimelineWatchers.readMarksOf(user));
    }
    var _ =
        ofTheTail.watch(
            stores.inboxes(), user, keys, key -> (key == 0 ? hasNewHints : inboxHasNews).set(true));
  }

  private WatchedGroups groups() {
    return Objects.requireNonNull(groups, "the tail is not open");
  }

  @Override
  public void note(int place, List<String> readers) {
    inboxHasNews.set(true);
  }

  @Override
  public void doubtAll() {
    inboxHasNews.set(true);
    if (groups != null) {
      groups.doubtAll();
    }
  }

  @Override
  public Read next(List<Integer> places, ReadOptions options) {
    SyncInboxRequest asked = request;
    boolean isWokenHere = options.getConsistency() == ReadConsistency.READ_CONSISTENCY_SESSION;
    boolean hasHintsElsewhere = hasNewHints.getAndSet(false) && !isWokenHere;
    boolean isInboxQuiet = !inboxHasNews.getAndSet(false) && !hasHintsElsewhere && isComplete;
    isComplete = false;
    return context -> {
      Pulled pulled = source.pull(asked, groups().beginRead(), isInboxQuiet, isWokenHere, context);
      long bytes =
          pulled.reply().getPosition().size() * (pulled.groups().isEmpty() ? 1 : PARSED_GROWTH);
      if (bytes > heldBytes) {
        Objects.requireNonNull(extras).hold(bytes);
        heldBytes += bytes;
      }
      return new Events(pulled, groups().follow(pulled) || pulled.reply().getHasMore());
    };
  }

  private final class Events implements Page {
    private final Pulled pulled;
    private final boolean hasMore;

    Events(Pulled pulled, boolean hasMore) {
      this.pulled = pulled;
      this.hasMore = hasMore;
    }

    /** Without a log index, because the device's position keeps a read from going back. */
    @Override
    public ByteString sessionToken() {
      return SessionToken.of(stores.inboxes().partitionOf(user).partitionId(), 0);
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
    public Left take(int index, ByteString shown, Consumer<Reply> out) {
      SyncInboxResponse reply = pulled.reply();
      if (!pulled.events().isEmpty()) {
        byte[] whole =
            pulled.events().concat(form.of(sentPosition, reply).toByteString()).toByteArray();
        out.accept(new Reply(whole, whole.length));
        sentPosition = reply.getPosition();
      }
      groups().sent(pulled);
      request = request.toBuilder().setPosition(reply.getPosition()).build();
      isComplete = !hasMore;
      return hasMore ? Left.MORE : Left.NOTHING;
    }
  }

  @Override
  public Message heartbeat(long timeMillis, List<CoverageStatus> statuses, ByteString shown) {
    SyncInboxResponse formed =
        form.of(
            sentPosition,
            SyncInboxResponse.newBuilder()
                .setWithState(request.getWithState())
                .setIsFiltered(request.hasMessageFilter())
                .setPosition(request.getPosition())
                .setHasMore(statuses.getFirst() != CoverageStatus.COVERAGE_STATUS_COMPLETE)
                .build());
    sentPosition = request.getPosition();
    return formed;
  }
}
