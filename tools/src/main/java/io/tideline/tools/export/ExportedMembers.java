package io.tideline.tools.export;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.io.BaseEncoding;
import com.google.common.primitives.ImmutableLongArray;
import io.tideline.client.ConversationExpiry;
import io.tideline.client.ConversationHistory;
import io.tideline.client.ConversationInfo;
import io.tideline.client.DeliverySettings;
import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Meta;
import io.tideline.client.MetaListSpec;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.StoreDefinition;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.server.messenger.Sight;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.chat.LogNote.Standing;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.ValueJson;
import io.tideline.tools.transfer.ChatMapping;
import io.tideline.tools.transfer.MemberSight;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The {@link LogNote notes} of a messenger's export: who belongs to each conversation, and which of
 * its messages they may not read.
 *
 * <p>Memory: the names of all former members, and 16 bytes for each message of one conversation.
 * Not thread-safe.
 */
final class ExportedMembers {
  private final TidelineClient client;
  private final Messenger chat;
  private final long exportedMillis;

  /** Empty if the members are unknown. The log then says that its conversations have none. */
  private Optional<String> memberships;

  private final Map<String, List<String>> formerByConversation = new HashMap<>();
  private final Map<String, String> erasedBans = new HashMap<>();
  private ImmutableLongArray.Builder ids = ImmutableLongArray.builder();
  private ImmutableLongArray.Builder times = ImmutableLongArray.builder();

  private ExportedMembers(TidelineClient client, StoreDefinition store, long exportedMillis) {
    this.client = client;
    this.chat = client.messengerOn(store.info().name());
    this.exportedMillis = exportedMillis;
    this.memberships = store.delivery().map(DeliverySettings::membershipStore);
  }

  /** Empty unless the store is a messenger's, or the copy of one. */
  static Optional<ExportedMembers> of(
      TidelineClient client, StoreDefinition store, List<String> conversations, long nowMillis) {
    if (!store.hasEverDelivered()
        && !store.annotations().containsKey(ConversationHistory.HAD_DELIVERY)) {
      return Optional.empty();
    }
    ExportedMembers members = new ExportedMembers(client, store, nowMillis);
    members.memberships.ifPresent(name -> members.readFormer(name, Set.copyOf(conversations)));
    for (ConversationExpiry one :
        client.history().conversations(store.info().name()).expiries(List.of())) {
      members.erasedBans.put(
          one.conversation().getString(0), BaseEncoding.base64().encode(one.erasedBans()));
    }
    return Optional.of(members);
  }

  /** A roster lists only present members, and the records are sorted by user. */
  private void readFormer(String store, Set<String> conversations) {
    try {
      if (client.stores().describe(store).store().identifierSchema().getFirst().type()
          != IdentifierType.STRING) {
        memberships = Optional.empty();
        return;
      }
      for (Meta record : client.meta().list(MetaListSpec.of(store))) {
        String conversation = record.timeline().identifier().getString(1);
        if (conversations.contains(conversation)
            && MemberSight.isOfAMember(record.fields())
            && MemberSight.hasLeft(record.fields())) {
          formerByConversation
              .computeIfAbsent(conversation, _ -> new ArrayList<>())
              .add(ChatMapping.name(record.timeline()));
        }
      }
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.PERMISSION_DENIED
          && refused.code() != ErrorCode.STORE_NOT_FOUND) {
        throw refused;
      }
      memberships = Optional.empty();
    }
  }

  boolean areKnown() {
    return memberships.isPresent();
  }

  LogNote.Conversation begin(String conversation) {
    ids = ImmutableLongArray.builder();
    times = ImmutableLongArray.builder();
    Optional<ConversationInfo> info = memberships.map(_ -> chat.describe(conversation));
    return new LogNote.Conversation(
        conversation,
        exportedMillis,
        info.flatMap(ConversationInfo::ttl).orElse(Duration.ZERO),
        info.flatMap(ConversationInfo::timer).orElse(Duration.ZERO),
        info.filter(ConversationInfo::isClosed).isPresent(),
        json(
            client
                .meta()
                .get(chat.conversation(conversation))
                .map(Meta::fields)
                .orElse(Message.empty())),
        erasedBans.getOrDefault(conversation, ""));
  }

  /** Of each message that is written, by rising id. */
  void exported(long sequenceId, long timeMillis) {
    ids.add(sequenceId);
    times.add(timeMillis);
  }

  /** After the conversation's messages, so that a removal during the export counts. */
  List<LogNote.Member> end(String conversation) {
    if (memberships.isEmpty()) {
      return List.of();
    }
    Map<String, Standing> standings = new TreeMap<>();
    Map<String, Message> shared = new HashMap<>();
    formerByConversation
        .getOrDefault(conversation, List.of())
        .forEach(user -> standings.put(user, Standing.FORMER));
    for (RosterMember member : chat.roster(conversation)) {
      standings.put(member.user(), Standing.MEMBER);
      shared.put(member.user(), member.shared());
    }
    chat.roster(conversation, RosterSpec.banned())
        .forEach(member -> standings.put(member.user(), Standing.BANNED));
    Map<String, Message> records =
        MemberSight.records(
            client, memberships.get(), conversation, List.copyOf(standings.keySet()));
    long[] sequenceIds = ids.build().toArray();
    long[] millis = times.build().toArray();
    List<LogNote.Member> members = new ArrayList<>();
    standings.forEach(
        (user, standing) ->
            members.add(
                new LogNote.Member(
                    conversation,
                    user,
                    standing,
                    unreadable(
                        MemberSight.of(records.getOrDefault(user, Message.empty())),
                        sequenceIds,
                        millis),
                    json(shared.getOrDefault(user, Message.empty())))));
    return members;
  }

  /**
   * A readable message whose time lies within a gap is covered too, which errs on the safe side.
   */
  private static RangeSet<Long> unreadable(Sight sight, long[] ids, long[] millis) {
    RangeSet<Long> ranges = TreeRangeSet.create();
    for (Sight.Range gap : sight.gapsThrough(Sight.OPEN)) {
      LongSummaryStatistics times =
          Arrays.stream(millis, indexOf(ids, gap.start()), indexOf(ids, gap.end()))
              .summaryStatistics();
      if (times.getCount() > 0) {
        ranges.add(Range.closed(times.getMin(), times.getMax()));
      }
    }
    return ranges;
  }

  /** Of the first id that is not smaller. */
  private static int indexOf(long[] ids, long id) {
    int index = Arrays.binarySearch(ids, id);
    return index < 0 ? -index - 1 : index;
  }

  private static String json(Message fields) {
    return Json.write(ValueJson.write(fields));
  }
}
