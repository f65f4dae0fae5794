package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.v1.ConversationTtl;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.ListConversationTtlsRequest;
import io.tideline.proto.v1.ListConversationTtlsResponse;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListReactionsResponse;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.LoadTimelinesResponse;
import io.tideline.proto.v1.MemberExtras;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.ReadMemberExtrasRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a copy of a conversation store needs beside its timelines: the conversations' own TTLs and
 * timers, and when messages were edited and will end. Get it from {@link
 * HistoryClient#conversations}.
 *
 * <p>Thread-safe. Its methods block, and throw {@link TidelineException}.
 */
public final class ConversationHistory {
  /** The annotation that lets a copy take over the memberships of its source. Any value does. */
  public static final String HAD_DELIVERY = "tideline.had_delivery";

  /** The field in which {@link #withMemberExtras} adds to a membership record. */
  public static final String MEMBER_EXTRAS = "tideline.member";

  private static final int PAGE_ENTRIES = 1_000;

  private final StoreCalls calls;

  ConversationHistory(StoreCalls calls) {
    this.calls = calls;
  }

  /** Whether the store has delivery, or had it before it was switched off. */
  public boolean hasEverDelivered() {
    DescribeStoreRequest request =
        DescribeStoreRequest.newBuilder().setName(calls.store()).setWithoutPartitions(true).build();
    return new StoreDefinition(
            calls.read(StoreServiceGrpc.getDescribeStoreMethod(), request).getStore())
        .hasEverDelivered();
  }

  /**
   * The conversations with a TTL, in the order of their identifiers.
   *
   * @param prefix their leading fields; empty for all
   */
  public Iterable<Map.Entry<Identifier, Duration>> ttls(List<Value> prefix) {
    return () ->
        new PageIterator<>(
            token ->
                page(
                    prefix,
                    false,
                    token,
                    all ->
                        all.map(ConversationHistory::expiry)
                            .map(one -> Map.entry(one.conversation(), one.ttl()))));
  }

  /** As {@link #ttls}, of the conversations that have anything that it tells. */
  public Iterable<ConversationExpiry> expiries(List<Value> prefix) {
    Predicate<ConversationTtl> hasAny =
        one ->
            one.getTtlMs() != 0 || one.getTimerMs() != 0 || one.getClosed() || one.hasErasedBans();
    return () ->
        new PageIterator<>(
            token ->
                page(
                    prefix,
                    true,
                    token,
                    all -> all.filter(hasAny).map(ConversationHistory::expiry)));
  }

  /** As {@link #ttls}, of the conversations that may have {@link #reactions}. */
  public Iterable<Identifier> withReactions(List<Value> prefix) {
    return () ->
        new PageIterator<>(
            token ->
                page(
                    prefix,
                    true,
                    token,
                    all ->
                        all.filter(ConversationTtl::getMayHaveReactions)
                            .map(one -> WireValues.fromWire(one.getTimeline()))));
  }

  /** The reactions to all messages of a conversation, in {@link Reaction#ORDER}. */
  public Iterable<Reaction> reactions(Identifier conversation) {
    ListReactionsRequest request =
        ListReactionsRequest.newBuilder()
            .setStore(calls.store())
            .setTimeline(WireValues.toWire(conversation))
            .setLimit(PAGE_ENTRIES)
            .build();

    return () ->
        new PageIterator<>(
            token -> {
              ListReactionsResponse page =
                  calls.read(
                      UserServiceGrpc.getListReactionsMethod(),
                      request.toBuilder().setPageToken(token).build());
              return new PageIterator.ListingPage<>(
                  new ReactionPage(page).reactions(), page.getNextPageToken());
            });
  }

  /** Removes reactions and then adds others, by conversation. Load their messages first. */
  public void loadReactions(
      Map<Identifier, List<Reaction>> removed, Map<Identifier, List<Reaction>> added) {
    LoadRequests.ofReactions(calls.store(), removed, false).forEach(this::load);
    LoadRequests.ofReactions(calls.store(), added, true).forEach(this::load);
  }

  /** The steps that restore a conversation in place. */
  public InPlaceRestore inPlace(Identifier conversation) {
    return new InPlaceRestore(calls, conversation);
  }

  private <T> PageIterator.ListingPage<T> page(
      List<Value> prefix,
      boolean withTimers,
      ByteString token,
      Function<Stream<ConversationTtl>, Stream<T>> items) {
    ListConversationTtlsResponse page =
        calls.read(
            MemberServiceGrpc.getListConversationTtlsMethod(),
            ListConversationTtlsRequest.newBuilder()
                .setStore(calls.store())
                .addAllPrefix(prefix.stream().map(WireValues::toIdentifierValue).toList())
                .setWithTimers(withTimers)
                .setPageToken(token)
                .build());
    return new PageIterator.ListingPage<>(
        items.apply(page.getTtlsList().stream()).toList(), page.getNextPageToken());
  }

  private static ConversationExpiry expiry(ConversationTtl wire) {
    return new ConversationExpiry(
        WireValues.fromWire(wire.getTimeline()),
        Duration.ofMillis(wire.getTtlMs()),
        Duration.ofMillis(wire.getTimerMs()),
        wire.getClosed(),
        wire.getErasedBans());
  }

  /** Sets TTLs, best after the entries; zero removes one. Reads obey them at once. */
  public void loadTtls(Map<Identifier, Duration> ttls) {
    LoadRequests.ofTtls(calls.store(), ttls).forEach(this::load);
  }

  /** As {@link #loadTtls}, for timers. */
  public void loadTimers(Map<Identifier, Duration> timers) {
    LoadRequests.ofTimers(calls.store(), timers).forEach(this::load);
  }

  /**
   * Replaces the bans of a conversation's erased users. Needs cluster version 0.8.
   *
   * @param bans as {@link ConversationExpiry#erasedBans} has returned them
   */
  public void loadErasedBans(Identifier conversation, byte[] bans) {
    LoadTimelinesRequest.Builder load = LoadTimelinesRequest.newBuilder().setStore(calls.store());
    try {
      load.addPiecesBuilder()
          .setTimeline(WireValues.toWire(conversation))
          .setErasedBans(ErasedBans.parseFrom(bans));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("these bytes are no bans of erased users", e);
    }
    LoadTimelinesResponse reply =
        calls.write(HistoryServiceGrpc.getLoadTimelinesMethod(), load.build(), null);
    if (reply.getErasedBansCount() == 0) {
      throw Failure.needsUpgrade("loading the bans of erased users").toException();
    }
  }

  /** Closes conversations for good, as in the source. */
  public void loadClosed(Collection<Identifier> conversations) {
    LoadRequests.ofClosed(calls.store(), conversations).forEach(this::load);
  }

  /**
   * Of a membership store: its records, each with what only its conversation knows of the member,
   * such as granted history or a ban. {@link Messenger#createStores} reads that from the copy.
   * Other stores get their metas back as they are.
   *
   * @param records at most 100
   */
  public List<Meta> withMemberExtras(List<Meta> records) {
    ReadMemberExtrasRequest.Builder request =
        ReadMemberExtrasRequest.newBuilder().setStore(calls.store());
    records.forEach(one -> request.addTimelines(WireValues.toWire(one.timeline().identifier())));
    List<MemberExtras> extras =
        calls
            .read(HistoryServiceGrpc.getReadMemberExtrasMethod(), request.build())
            .getMembersList();
    if (extras.isEmpty()) {
      return records;
    }
    List<Meta> whole = new ArrayList<>();
    for (Meta record : records) {
      io.tideline.proto.v1.Message.Builder fields =
          WireValues.toWire(record.fields()).toBuilder().removeFields(MEMBER_EXTRAS);
      MemberExtras more = extras.get(whole.size());
      if (more.getSerializedSize() > 0) {
        fields.putFields(MEMBER_EXTRAS, WireValues.toWire(Value.of(sorted(more))));
      }
      whole.add(
          new Meta(
              record.timeline(),
              WireValues.fromWire(fields.build()),
              record.revision(),
              record.updateTime()));
    }
    return whole;
  }

  /** Equal extras must give equal bytes, or a copy would never catch up. */
  private static byte[] sorted(MemberExtras extras) {
    byte[] bytes = new byte[extras.getSerializedSize()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.useDeterministicSerialization();
    try {
      extras.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("a message has outgrown its own size", e);
    }
    return bytes;
  }

  private void load(LoadTimelinesRequest request) {
    var _ = calls.write(HistoryServiceGrpc.getLoadTimelinesMethod(), request, null);
  }

  /**
   * By the id of each edited message, the id of its last edit. Users who had left before that may
   * not read the message.
   *
   * @param entries as they were read from the conversation
   */
  public Map<Long, Long> editIds(Identifier conversation, List<Entry> entries) {
    Map<Long, Long> editIds = new HashMap<>();
    extras(conversation, entries.stream().filter(entry -> entry.revision() != 0).toList())
        .forEach((id, extras) -> editIds.put(id, extras.editSequenceId()));
    editIds.values().removeIf(editId -> editId == 0);
    return editIds;
  }

  /**
   * By id, the extras of each of these entries that is still there. Do not copy the others: they
   * may have had a TTL.
   *
   * @param entries as they were read from the conversation
   */
  public Map<Long, EntryExtras> extras(Identifier conversation, List<Entry> entries) {
    TreeMap<Long, Entry> wanted = new TreeMap<>();
    entries.forEach(entry -> wanted.put(entry.sequenceId(), entry));
    boolean mayHaveEarlier = entries.stream().anyMatch(entry -> entry.revision() != 0);
    Map<Long, EntryExtras> extras = new HashMap<>();
    while (!wanted.isEmpty()) {
      ScanResponse page = scan(conversation, wanted.firstKey(), wanted.lastKey(), !mayHaveEarlier);
      for (io.tideline.proto.v1.Entry now : page.getEntriesList()) {
        Entry read = wanted.get(now.getSequenceId());
        if (read != null) {
          extras.put(read.sequenceId(), extras(read, now));
        }
      }
      if (!page.getCoverage().getHasMore()) {
        break;
      }
      wanted.headMap(page.getCoverage().getNextSequenceId()).clear();
    }
    return extras;
  }

  /** An edit since the entry was read has kept what that entry still has. */
  private static EntryExtras extras(Entry read, io.tideline.proto.v1.Entry now) {
    Map<String, Long> additions = new HashMap<>(now.getAdditionSequenceIdsMap());
    additions.keySet().retainAll(read.message().fields().keySet());
    return new EntryExtras(
            now.getEditSequenceId(), Duration.ofMillis(now.getTtlMs()), now.getTargetExpired())
        .withAdditions(additions, now.getReactionSequenceId())
        .withEarlier(
            now.getEarlierList().stream()
                .filter(version -> version.getRevision() < read.revision())
                .map(EarlierVersion::fromWire)
                .toList());
  }

  private ScanResponse scan(Identifier conversation, long first, long last, boolean idsOnly) {
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setStore(calls.store())
            .setTimeline(WireValues.toWire(conversation))
            .setFromSequenceId(first)
            .setToSequenceId(last + 1)
            .setLimit(PAGE_ENTRIES);
    scan.getProjectionBuilder().setIdsOnly(idsOnly);
    return calls.read(TimelineServiceGrpc.getScanMethod(), scan.build());
  }
}
