package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.ListConversationTtlsRequest;
import io.tideline.proto.v1.ListConversationTtlsResponse;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * What a copy of a conversation store needs beside its timelines: the conversations' own TTLs, and
 * when messages were edited. Get it from {@link HistoryClient#conversations}.
 *
 * <p>Thread-safe. Its methods block, and throw {@link TidelineException}.
 */
public final class ConversationHistory {
  /** The annotation that lets a copy take over the memberships of its source. Any value does. */
  public static final String HAD_DELIVERY = "tideline.had_delivery";

  private static final int PAGE_ENTRIES = 1_000;

  private final StoreCalls calls;

  ConversationHistory(StoreCalls calls) {
    this.calls = calls;
  }

  /** Whether the store has delivery, or had it before it was switched off. */
  public boolean hasEverDelivered() {
    DescribeStoreRequest request =
        DescribeStoreRequest.newBuilder().setName(calls.store()).setWithoutPartitions(true).build();
    return calls
            .read(StoreServiceGrpc.getDescribeStoreMethod(), request)
            .getStore()
            .getOptions()
            .getDeliveryId()
        != 0;
  }

  /**
   * The conversations with a TTL, in the order of their identifiers.
   *
   * @param prefix their leading fields; empty for all
   */
  public Iterable<Map.Entry<Identifier, Duration>> ttls(List<Value> prefix) {
    return () -> new PageIterator<>(token -> page(prefix, token));
  }

  private PageIterator.ListingPage<Map.Entry<Identifier, Duration>> page(
      List<Value> prefix, ByteString token) {
    ListConversationTtlsResponse page =
        calls.read(
            MemberServiceGrpc.getListConversationTtlsMethod(),
            ListConversationTtlsRequest.newBuilder()
                .setStore(calls.store())
                .addAllPrefix(prefix.stream().map(WireValues::toIdentifierValue).toList())
                .setPageToken(token)
                .build());
    return new PageIterator.ListingPage<>(
        page.getTtlsList().stream()
            .map(
                one ->
                    Map.entry(
                        WireValues.fromWire(one.getTimeline()), Duration.ofMillis(one.getTtlMs())))
            .toList(),
        page.getNextPageToken());
  }

  /** Sets TTLs, best after the entries; zero removes one. They run while the store has delivery. */
  public void loadTtls(Map<Identifier, Duration> ttls) {
    for (LoadTimelinesRequest request : LoadRequests.ofTtls(calls.store(), ttls)) {
      if (calls.write(HistoryServiceGrpc.getLoadTimelinesMethod(), request, null).getTtlCount()
          == 0) {
        throw OlderNodes.refusal("conversation_ttl_ms").toException();
      }
    }
  }

  /**
   * By the id of each edited message, the id of its last edit. Users who had left before that may
   * not read the message.
   *
   * @param entries as they were read from the conversation
   */
  public Map<Long, Long> editIds(Identifier conversation, List<Entry> entries) {
    TreeSet<Long> revised = new TreeSet<>();
    entries.stream()
        .filter(entry -> entry.revision() != 0)
        .forEach(entry -> revised.add(entry.sequenceId()));
    Map<Long, Long> editIds = new HashMap<>();
    while (!revised.isEmpty()) {
      ScanResponse page = scanIds(conversation, revised.first(), revised.last());
      for (io.tideline.proto.v1.Entry entry : page.getEntriesList()) {
        if (entry.getEditSequenceId() != 0 && revised.contains(entry.getSequenceId())) {
          editIds.put(entry.getSequenceId(), entry.getEditSequenceId());
        }
      }
      if (!page.getCoverage().getHasMore()) {
        break;
      }
      revised.headSet(page.getCoverage().getNextSequenceId()).clear();
    }
    return editIds;
  }

  private ScanResponse scanIds(Identifier conversation, long first, long last) {
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setStore(calls.store())
            .setTimeline(WireValues.toWire(conversation))
            .setFromSequenceId(first)
            .setToSequenceId(last + 1)
            .setLimit(PAGE_ENTRIES);
    scan.getProjectionBuilder().setIdsOnly(true);
    return calls.read(TimelineServiceGrpc.getScanMethod(), scan.build());
  }
}
