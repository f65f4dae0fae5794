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
import io.tideline.client.EntryExtras;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaListSpec;
import io.tideline.client.Page;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.Value;
import io.tideline.server.service.error.Limits;
import io.tideline.server.text.ImportedReaction;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.EntryJson;
import io.tideline.tools.data.ValueJson;
import io.tideline.tools.transfer.MemberSight;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds all that a messenger stores about one user, as their erasure does. That includes their
 * messages that they have hidden, cleared or forgotten. Only what others have written into those
 * after the user left is withheld.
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
    List<ObjectNode> messages = new ArrayList<>();
    ScanSpec.Builder scan = ScanSpec.builder(conversation).messagesOnly().pageSize(PAGE_ENTRIES);
    Page page;
    do {
      page = client.scanPage(scan.build());
      List<Entry> own = new ArrayList<>();
      for (Entry entry : page.entries()) {
        if (Value.of(user).equals(entry.message().get(delivery.senderField()))) {
          own.add(entry);
        }
        kindsInLists(entry.message())
            .forEach(kind -> lines.add(reaction(name, entry.sequenceId(), kind)));
      }
      messages.addAll(messages(conversation, own));
      scan.from(page.coverage().nextSequenceId());
    } while (page.coverage().hasMore());
    markOwnReactions(conversation.identifier(), messages);
    return Stream.concat(messages.stream(), lines.stream());
  }

  /** Only a read in the user's name would tell which kinds are theirs. */
  private void markOwnReactions(Identifier conversation, List<ObjectNode> messages) {
    if (messages.stream().noneMatch(message -> message.has("reactions"))) {
      return;
    }
    Set<Map.Entry<Long, String>> own =
        Streams.stream(client.history().conversations(chat.store()).reactions(conversation))
            .filter(one -> one.userValue().equals(Value.of(user)))
            .map(one -> Map.entry(one.sequenceId(), one.kind()))
            .collect(Collectors.toSet());
    for (ObjectNode message : messages) {
      long id = message.path("sequence_id").asLong();
      Json.objects(message, "reactions")
          .filter(count -> own.contains(Map.entry(id, count.path("kind").asText())))
          .forEach(count -> count.put("mine", true));
    }
  }

  private List<ObjectNode> messages(TimelineKey conversation, List<Entry> own) {
    if (own.isEmpty()) {
      return List.of();
    }
    String name = conversation.identifier().getString(0);
    Message record =
        MemberSight.records(client, delivery.membershipStore(), name, List.of(user))
            .getOrDefault(user, Message.empty());
    // Nothing tells when a user left who has forgotten the conversation. Their "through" is 0.
    long through = record.getLong("through").orElse(0);
    Map<Long, EntryExtras> extras =
        through == 0
            ? Map.of()
            : client.history().conversations(chat.store()).extras(conversation.identifier(), own);
    List<ObjectNode> lines = new ArrayList<>();
    for (Entry entry : own) {
      long id = entry.sequenceId();
      ObjectNode line = line("message", name).setAll(EntryJson.write(entry));
      if (through != 0 && id <= through) {
        withholdAfter(through, entry, extras.getOrDefault(id, EntryExtras.NONE), line);
      }
      lines.add(line);
    }
    return lines;
  }

  /** As a node does for a former member's reads. */
  private static void withholdAfter(
      long through, Entry entry, EntryExtras extras, ObjectNode line) {
    if (entry.editSequenceId() > through) {
      line.put("withheld", true).remove(List.of("fields", "earlier", "reactions"));
      return;
    }
    if (extras.reactionSequenceId() > through) {
      line.put("additions_withheld", true).remove("reactions");
    }
    extras
        .additionSequenceIds()
        .forEach(
            (field, changeId) -> {
              if (changeId > through) {
                line.put("additions_withheld", true).withObjectProperty("fields").remove(field);
              }
            });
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
