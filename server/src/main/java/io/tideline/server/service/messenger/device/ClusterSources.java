package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.ReadAsMemberRequest;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.Freshness;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.DefaultFreshness;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.conversation.UserIndexes;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a user's inbox, memberships and conversations, wherever their replicas are.
 *
 * <p>Lifetime: one pull. {@link #close} gives back its view, and the memory of what was read from
 * conversations.
 */
final class ClusterSources implements Sources, AutoCloseable {
  /** How long a conversation that does not answer may delay the rest of a reply. */
  private static final long CONVERSATION_MILLIS_MAX = 5_000;

  /** Heap of a row with its origin and its event, but for their bytes. */
  private static final int ROW_BYTES = 320;

  private static final ObjectSize SYNCED = ObjectSize.of(SyncResponse.getDescriptor());
  private static final ObjectSize RESULT = ObjectSize.of(SyncResult.getDescriptor());

  /** The node's handlers. None of their methods used here asks for the caller's right. */
  record Readers(
      SyncReads inboxes, MetaListing memberships, MemberReads conversations, UserIndexes indexes) {}

  private final Readers readers;
  private final Device device;
  private final CallContext context;
  private final long hintStamp;
  private final List<CallContext.Part> parts = new ArrayList<>();

  private boolean mayLag = true;

  /** That of the log of changes, kept for a read of the inbox that follows at once. */
  private @Nullable ReadView keptView;

  private boolean readsCursorHints;

  // Numbers of this node's hints: through which they are passed, and were last read.
  private long passedHint;
  private long lastHint;

  /**
   * @param ofInbox until {@link #endLag}
   */
  ClusterSources(Readers readers, Device device, Freshness ofInbox, CallContext context) {
    this.readers = readers;
    this.device = device;
    this.context = context;
    this.hintStamp = HeldHints.stampOf(device.stores().conversations(), device.stores().inboxes());
    context.readWith(device.stores().inboxAs(ofInbox));
  }

  /**
   * For a tail, before any read.
   *
   * @param passed as {@link #passedHint()} of its last pull
   */
  void resumeHints(long passed, boolean withCursors) {
    passedHint = passed;
    readsCursorHints = withCursors;
  }

  long passedHint() {
    return passedHint;
  }

  @Override
  public boolean endLag() {
    closeView();
    boolean mayHaveLagged = mayLag && !SeededBug.LAG_NOT_ENDED.isPlanted();
    mayLag = false;
    context.readWith(DefaultFreshness.LINEARIZABLE);
    return mayHaveLagged;
  }

  @Override
  public InboxPage inbox(long after, int limit, int bytesMax) throws Exception {
    StoreDescriptor store = device.stores().inboxes();
    SyncRequest request =
        SyncRequest.newBuilder()
            .setStore(store.name())
            .addPositions(SyncPosition.newBuilder().setAfterSequenceId(after))
            .setLimit(limit)
            .setLimitPerTimeline(limit)
            .setLimitBytes(bytesMax)
            .build();
    SyncReads.Result here =
        keptView == null
            ? readers.inboxes().readHere(request, store, device.user(), context)
            : readers.inboxes().readIn(keptView, request, store, device.user(), context);
    closeView();
    if (here == null) {
      return inboxElsewhere(request.toBuilder(), store);
    }
    Failure failure = here.failure();
    if (failure != null) {
      throw Sources.failure("the inbox", ErrorMapper.toItemError(failure)).toException();
    }
    Reply entries = here.entries().toReply();
    return reserved(
        InboxPage.of(new WireFields(entries.bytes(), 0, entries.size()), here.coverage()),
        entries,
        RESULT);
  }

  private InboxPage inboxElsewhere(SyncRequest.Builder request, StoreDescriptor store)
      throws Exception {
    request.getPositionsBuilder(0).setTimeline(Identifiers.decode(device.user()));
    Reply reply =
        readers.inboxes().read(request.build(), store, SyncReads.CoverageCut.NONE, context).reply();
    WireFields results = new WireFields(reply.bytes(), 0, reply.size());
    return reserved(
        InboxPage.of(results.find(SyncResponse.RESULTS_FIELD_NUMBER).inner()), reply, SYNCED);
  }

  /** Takes memory for the events of a page, which was cut from a message of this type. */
  private InboxPage reserved(InboxPage page, Reply encoded, ObjectSize type) throws IOException {
    if (!page.rows().isEmpty()) {
      long parsed =
          page.hasForeignRows() ? type.measure(encoded.bytes(), encoded.size()) : encoded.size();
      context.reserve(parsed + (long) ROW_BYTES * page.rows().size());
    }
    return page;
  }

  @Override
  public List<ByteString> memberships(ByteString from, int limit) throws Exception {
    MemoryOnly.beforeWaiting();
    StoreDescriptor store = device.stores().memberships();
    List<IdentifierValue> user = IdentifierCodec.decode(device.user());
    ListMetaRequest.Builder request =
        ListMetaRequest.newBuilder()
            .setStore(store.name())
            .addAllPrefix(user)
            .setProjection(Projection.newBuilder().setIdsOnly(true));
    if (!from.isEmpty()) {
      request
          .getStartBuilder()
          .addAllFields(user)
          .addAllFields(IdentifierCodec.decode(from.toByteArray()));
    }
    List<ByteString> conversations = new ArrayList<>();
    do {
      request.setLimit(limit - conversations.size());
      Listing.Page<Meta> page = readers.memberships().page(request.build(), store, fresh());
      for (Meta meta : page.items()) {
        List<IdentifierValue> fields = meta.getTimeline().getFieldsList();
        conversations.add(
            ByteString.copyFrom(IdentifierCodec.encode(fields.subList(1, fields.size()))));
      }
      request.setPageToken(page.nextPageToken());
    } while (conversations.size() < limit && !request.getPageToken().isEmpty());
    return conversations;
  }

  @Override
  public List<MemberPage> conversations(List<MemberRead> reads, Room room) throws Exception {
    if (reads.isEmpty()) {
      return List.of();
    }
    MemoryOnly.beforeWaiting();
    StoreDescriptor store = device.stores().conversations();
    ReadAsMemberRequest request =
        ReadAsMemberRequest.newBuilder()
            .setStore(store.name())
            .setUser(ByteString.copyFrom(device.user()))
            .addAllReads(reads)
            .setLimit(room.events())
            .setLimitBytes(room.bytes())
            .build();
    try {
      return readers.conversations().read(store, request, fresh());
    } catch (FailureException e) {
      if (!ManyTimelines.passes(e.failure())) {
        throw e;
      }
      return Collections.nCopies(reads.size(), MemberReads.failed(e.failure()));
    }
  }

  @Override
  public UserIndexPage index(ReadUserIndexRequest.Builder asked) throws Exception {
    closeView();
    if (!asked.hasChangesAfter() || !isInboxHere()) {
      return readers.indexes().read(device.stores(), device.user(), asked, context);
    }
    lastHint = readers.indexes().hints().lastNumber(hintStamp, device.user());
    ReadView view = openView();
    keptView = view;
    return UserIndexes.readIn(view, device.user(), asked.build(), hintsIn(view), context);
  }

  @Override
  public List<Hint> newHints() throws Exception {
    lastHint = readers.indexes().hints().lastNumber(hintStamp, device.user());
    if (lastHint <= passedHint || !isInboxHere()) {
      return List.of();
    }
    try (ReadView view = openView()) {
      List<Hint> hints = hintsIn(view);
      hints.forEach(hint -> context.reserve(hint.getSerializedSize()));
      return hints;
    }
  }

  @Override
  public void passHints() {
    passedHint = Math.max(passedHint, lastHint);
  }

  private List<Hint> hintsIn(ReadView view) throws IOException {
    return readers
        .indexes()
        .hints()
        .after(passedHint, readsCursorHints, hintStamp, device.user(), view);
  }

  private boolean isInboxHere() {
    return readers
        .indexes()
        .partitions()
        .forwarding()
        .hasReplica(device.stores().inboxes().partitionOf(device.user()));
  }

  private ReadView openView() throws Exception {
    return PartitionReads.view(
        readers.indexes().stores().route(device.stores().inboxes(), device.user()), context);
  }

  /** Before anything that may wait. */
  private void closeView() {
    if (keptView != null) {
      keptView.close();
      keptView = null;
    }
  }

  @Override
  public List<Meta> records(List<ByteString> conversations) throws Exception {
    return readers.indexes().memberships(device.stores(), device.user(), conversations, fresh());
  }

  /** Without the call's read indexes, which may be older than what has led to this read. */
  private CallContext fresh() {
    closeView();
    MemoryOnly.beforeWaiting();
    // Waits end at half of a part's time, as PARTITION_UNAVAILABLE.
    parts.add(context.part(2 * CONVERSATION_MILLIS_MAX));
    parts.getLast().context().keepTimeToAnswer();
    return parts.getLast().context();
  }

  @Override
  public long repairStamp() {
    return readers.indexes().repairs().stamp(device.stores().conversations());
  }

  @Override
  public boolean isRepaired() throws Exception {
    closeView();
    return readers.indexes().areComplete(device.stores().conversations(), context);
  }

  @Override
  public void close() {
    closeView();
    parts.forEach(CallContext.Part::close);
  }
}
