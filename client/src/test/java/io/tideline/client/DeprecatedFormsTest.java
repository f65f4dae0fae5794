package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ListConversationsRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** What programs written for earlier releases call. */
@SuppressWarnings("deprecation")
final class DeprecatedFormsTest {

  private static final Identifier ROOM = Identifier.of("room");
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void aRangeStandsForAMembershipOfOnePeriod() {
    ConversationRange range = new ConversationRange(2, 9);
    Supplier<Map<Identifier, ConversationRange>> ranges = () -> Map.of(ROOM, range);
    @SuppressWarnings("unchecked") // As a class file of 0.1 passes it.
    var linked = (Supplier<Map<Identifier, Membership>>) (Supplier<?>) ranges;

    assertThat(
            List.of(
                inbox().conversations(ranges),
                inbox().conversations(() -> Map.of(ROOM, range)),
                inbox().conversations(linked),
                inbox().conversations(() -> Map.of(ROOM, Membership.of(range)))))
        .map(builder -> builder.build().conversations())
        .containsOnly(Map.of(ROOM, Membership.of(range)));
    assertThat(inbox().conversations(Map::of).build().conversations()).isEmpty();
  }

  @Test
  void theOlderNamesOfFiltersSetWhatTheirReplacementsSet() {
    Filter some = Filter.prefix("text", "a");
    assertThat(some).isEqualTo(Filter.startsWith("text", "a"));
    var wire = WireValues.toWire(some);

    assertThat(HistorySpec.newest().withFilter(some).toWire().getFilter()).isEqualTo(wire);
    assertThat(RosterSpec.present().withFilter(some).toWire().getFilter()).isEqualTo(wire);
    assertThat(FeedSpec.newest().withFilter(some).toWire().getFilter()).isEqualTo(wire);
    assertThat(FeedSpec.newest().withMembershipFilter(some).toWire().getMembershipFilter())
        .isEqualTo(wire);
    assertThat(DeviceOptions.defaults().withMessages(some).toWire().getMessageFilter())
        .isEqualTo(wire);
    assertThat(ListOptions.defaults().withFilter(some).filter).isEqualTo(some);
    assertThat(ListOptions.defaults().withMessages(some).messages).isEqualTo(some);
    assertThat(ScanSpec.builder(TimelineKey.of("rooms", "a")).filter(some).build().filter())
        .hasValue(some);
  }

  @Test
  void theOlderNamesOfAListsFiltersSetWhatTheirReplacementsSet() {
    Filter messages = Filter.exists("text");
    Filter unread = Filter.exists("mention");
    Filter member = Filter.exists("pinned");
    ConversationListSpec list = ConversationListSpec.memberships("rooms", "members", "ana");

    assertThat(
            list.withMessageFilter(messages).withUnreadFilter(unread).withMembershipFilter(member))
        .usingRecursiveComparison()
        .withEqualsForType(Object::equals, ListConversationsRequest.class)
        .isEqualTo(list.whereMessage(messages).unreadWhere(unread).whereMember(member));
  }

  @Test
  void storeOptionsTakeTheirOldOrder() {
    OptionalLong none = OptionalLong.empty();
    StoreOptions options =
        new StoreOptions(
            SequenceMode.DENSE, Optional.empty(), none, none, StorageType.HDD, 3, HOUR);

    assertThat(options.storageType()).isEqualTo(StorageType.HDD);
    assertThat(options.replicas()).isEqualTo(3);
    assertThat(options.dedupWindow()).isEqualTo(HOUR);
    assertThat(options.messageIndex()).isEmpty();
  }

  @Test
  void shorterConstructorsFillInWhatChangesNothing() {
    List<PartitionInfo.Replica> replicas =
        List.of(
            new PartitionInfo.Replica("a", "a:1", false),
            new PartitionInfo.Replica("b", "b:1", true));
    PartitionInfo partition = new PartitionInfo(7, "im", "", "", 1, 1, replicas, "a");

    assertThat(partition.replicasWanted()).isEqualTo(1);
    assertThat(
            new PartitionStatus("a", partition, "LEADER", 1, 2, 3, 4, 5, 6, "", List.of(), 0)
                .medium())
        .isEqualTo(StorageType.ANY);
    assertThat(new Unread(3, 5, 2).atLeast()).isEqualTo(3);
    assertThat(new Coverage(CoverageStatus.COMPLETE, 5, 1, 6, true, false))
        .isEqualTo(new Coverage(CoverageStatus.COMPLETE, 5, 1, 6, true, false, 0, false));
    assertThat(new BatchingOptions(HOUR, 10, 4_096, 1, 4_096, HOUR, HOUR).stopAtFailure())
        .isFalse();
    assertThat(new NodeInfo("a", "a:1", "a:2", "a:3", true).drained()).isFalse();
    assertThat(
            new NodeStatus("a", "c", "0.1", Instant.EPOCH, HOUR, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10)
                .messageBytesMax())
        .isZero();
  }

  private static InboxSyncSpec.Builder inbox() {
    return InboxSyncSpec.builder(TimelineKey.of("inbox", "ana"), "conversations")
        .reference(entry -> Optional.empty());
  }
}
