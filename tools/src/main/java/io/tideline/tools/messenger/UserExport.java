package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Utf8;
import com.google.common.collect.Streams;
import io.tideline.client.ConversationHistory;
import io.tideline.client.DeliverySettings;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.FullEntry;
import io.tideline.client.HistoryPage;
import io.tideline.client.HistorySpec;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaListSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.Value;
import io.tideline.server.service.error.Limits;
import io.tideline.server.text.ImportedReaction;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.EntryJson;
import io.tideline.tools.data.ValueJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds all that a messenger stores about one user, as their erasure does. Messages are read in the
 * user's name, so the node decides what they may see of them.
 */
final class UserExport {
  private static final int PAGE_ENTRIES = 1_000;

  private final TidelineClient client;
  private final Messenger chat;
  private final DeliverySettings delivery;
  private final String user;

  UserExport(TidelineClient client, Messenger chat, DeliverySettings delivery, String user) {
    this.client = client;
    this.chat = chat;
    this.delivery = delivery;
    this.user = user;
  }

  /** Lazy. A user can write and react without being a member, so it reads all conversations. */
  Stream<ObjectNode> records(boolean isAuthor) {
    ConversationHistory history = client.history().conversations(chat.store());
    return Streams.concat(
        memberships(),
        Streams.stream(
                client.timelines(TimelineListSpec.of(chat.store()).withPageSize(PAGE_ENTRIES)))
            .map(TimelineHead::timeline)
            .flatMap(
                conversation -> Stream.concat(contributions(conversation), cursors(conversation))),
        Streams.stream(history.withReactions(List.of()))
            .flatMap(conversation -> reactions(history, conversation)),
        inbox(),
        isAuthor ? page() : Stream.empty());
  }

  /** Of the conversation that has an author's name. */
  private Stream<ObjectNode> page() {
    return Stream.concat(
        client.meta().get(chat.conversation(user)).stream()
            .map(one -> line("profile", user).set("fields", ValueJson.write(one.fields()))),
        Streams.stream(chat.members(user))
            .filter(member -> !member.equals(user))
            .map(member -> line("follower", user).put("user", member)));
  }

  private Stream<ObjectNode> memberships() {
    DeviceState device = newDevice();
    return Streams.stream(
            client.meta().list(MetaListSpec.of(delivery.membershipStore()).withPrefix(user)))
        .filter(record -> !isOfAStranger(record.fields()))
        .map(
            record -> {
              String name = record.timeline().identifier().getString(1);
              ObjectNode line =
                  line("membership", name).set("fields", ValueJson.write(record.fields()));
              device.conversation(name).ifPresent(view -> ConversationJson.putStanding(line, view));
              return line;
            });
  }

  /** Only a device is told of bans and departures. A name that no cursor can have gets none. */
  private DeviceState newDevice() {
    DeviceState device = new DeviceState(user);
    DeviceOptions options = DeviceOptions.defaults().withState().withRecent(0);
    boolean hasMore = Utf8.encodedLength(user) <= Limits.READER_BYTES_MAX;
    while (hasMore) {
      DevicePage page = chat.sync(user, device.position(), options);
      device.apply(page);
      hasMore = page.hasMore();
    }
    return device;
  }

  /** A user who was banned in advance may not know that the conversation exists. */
  private static boolean isOfAStranger(Message record) {
    return record.getLong("through").orElse(-1) == 0
        && Value.of(List.of("all")).equals(record.get("member_hidden"));
  }

  /** Their messages, and their reactions in sets. */
  private Stream<ObjectNode> contributions(TimelineKey conversation) {
    String name = conversation.identifier().getString(0);
    List<ObjectNode> lines = new ArrayList<>();
    Map<Long, ObjectNode> messages = new TreeMap<>();
    for (Entry entry :
        client.scan(ScanSpec.builder(conversation).messagesOnly().pageSize(PAGE_ENTRIES).build())) {
      if (Value.of(user).equals(entry.message().get(delivery.senderField()))) {
        messages.put(
            entry.sequenceId(),
            line("message", name)
                .put("sequence_id", entry.sequenceId())
                .put("append_time_ms", entry.appendTime().toEpochMilli())
                .put("withheld", true));
      }
      kindsInLists(entry.message())
          .forEach(kind -> lines.add(reaction(name, entry.sequenceId(), kind)));
    }
    if (!messages.isEmpty()) {
      forEachVisible(
          name,
          full ->
              messages.put(
                  full.entry().sequenceId(), line("message", name).setAll(EntryJson.write(full))));
    }
    return Stream.concat(messages.values().stream(), lines.stream());
  }

  /** The user's reactions in a message's sets, and in the list that an import writes. */
  private Set<String> kindsInLists(Message message) {
    Set<String> kinds = new TreeSet<>();
    for (String field : message.fields().keySet()) {
      if (field.startsWith(Messenger.REACTION_PREFIX) && strings(message, field).contains(user)) {
        kinds.add(field.substring(Messenger.REACTION_PREFIX.length()));
      }
    }
    for (String text : strings(message, ImportedReaction.FIELD)) {
      ImportedReaction.parse(text)
          .filter(
              one ->
                  !one.without(
                          user,
                          Set.copyOf(strings(message, Messenger.REACTION_PREFIX + one.emoji())))
                      .equals(one))
          .ifPresent(one -> kinds.add(one.emoji()));
    }
    return kinds;
  }

  private static List<String> strings(Message message, String field) {
    return message.get(field) instanceof Value.TextList list ? list.values() : List.of();
  }

  private void forEachVisible(String conversation, Consumer<FullEntry> visitor) {
    Filter own = Filter.equal(delivery.senderField(), user);
    try {
      for (long next = 1; next != 0; ) {
        HistoryPage page =
            chat.history(
                user,
                conversation,
                HistorySpec.from(next).whereMessage(own).withLimit(PAGE_ENTRIES));
        page.fullEntries().forEach(visitor);
        next = page.nextFromSequenceId();
      }
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.NOT_A_MEMBER) {
        throw refused;
      }
    }
  }

  private Stream<ObjectNode> reactions(ConversationHistory history, Identifier conversation) {
    return Streams.stream(history.reactions(conversation))
        .filter(one -> one.userValue().equals(Value.of(user)))
        .map(
            one ->
                reaction(conversation.getString(0), one.sequenceId(), one.kind())
                    .put("time_ms", one.time().toEpochMilli()));
  }

  private static ObjectNode reaction(String conversation, long id, String kind) {
    return line("reaction", conversation).put("sequence_id", id).put("kind", kind);
  }

  /** The user's own, and those of their devices. */
  private Stream<ObjectNode> cursors(TimelineKey timeline) {
    String conversation =
        timeline.store().equals(chat.store()) ? timeline.identifier().getString(0) : "";
    return Streams.stream(client.cursors().list(timeline))
        .filter(one -> one.reader().equals(user) || one.reader().startsWith(user + "/"))
        .map(
            one ->
                line("cursor", conversation)
                    .put("sequence_id", one.sequenceId())
                    .put("reader", one.reader()));
  }

  /** What the application has put there itself. Copies of messages are about their senders. */
  private Stream<ObjectNode> inbox() {
    TimelineKey inbox = TimelineKey.of(delivery.inboxStore(), user);
    Stream<ObjectNode> entries =
        Streams.stream(
                client.scan(ScanSpec.builder(inbox).messagesOnly().pageSize(PAGE_ENTRIES).build()))
            .filter(entry -> entry.message().get("conversation_sequence_id") == null)
            .map(entry -> line("inbox_entry", "").setAll(EntryJson.write(entry)));
    Stream<ObjectNode> meta =
        client.meta().get(inbox).stream()
            .map(one -> line("inbox_meta", "").set("fields", ValueJson.write(one.fields())));
    return Streams.concat(meta, entries, cursors(inbox));
  }

  /**
   * @param conversation empty for the inbox
   */
  private static ObjectNode line(String type, String conversation) {
    ObjectNode line = Json.object().put("type", type);
    return conversation.isEmpty() ? line : line.put("conversation", conversation);
  }
}
