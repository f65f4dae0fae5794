package io.tideline.server.simulation;

import io.tideline.client.Conversation;
import io.tideline.client.ConversationView;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.FeedPage;
import io.tideline.client.FeedSpec;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.ReactionSpec;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** All that the users of a messenger can see, as lines that do not name its stores. */
record UserViews(List<String> conversations, InstantSource clock) {

  List<String> of(Messenger chat) {
    List<String> lines = new ArrayList<>();
    for (String name : conversations) {
      lines.add(
          line(
              name,
              chat.describe(name).isClosed(),
              chat.describe(name).ttl(),
              chat.describe(name).timer()));
      chat.roster(name).forEach(member -> lines.add(line(name, "member", of(member))));
      chat.roster(name, RosterSpec.banned())
          .forEach(one -> lines.add(line(name, "bans", one.user())));
    }
    for (String user : Simulation.USERS) {
      addLists(chat, user, lines);
      addMessages(chat, user, lines);
      addFeedAndSearch(chat, user, lines);
      addNewDevice(chat, user, lines);
    }
    return lines;
  }

  private static void addLists(Messenger chat, String user, List<String> lines) {
    ListOptions plain = ListOptions.defaults();
    for (ListOptions options : List.of(plain, plain.fromInbox())) {
      chat.conversations(user, options).forEach(row -> lines.add(line(user, options, of(row))));
    }
    lines.add(line(user, "badges", chat.unread(user), chat.unread(user, plain.fromInbox())));
  }

  private static void addMessages(Messenger chat, String user, List<String> lines) {
    for (Conversation row : chat.conversations(user)) {
      String name = row.timeline().identifier().getString(0);
      for (Entry full : chat.history(user, name, 0, 1_000).entries()) {
        long id = full.sequenceId();
        lines.add(line(user, "reads", name, whole(full), chat.readBy(name, id)));
        if (!full.reactions().isEmpty()) {
          lines.add(
              line(user, name, chat.reactions(name, ReactionSpec.to(id).seenBy(user)).reactions()));
        }
      }
    }
  }

  private static void addFeedAndSearch(Messenger chat, String user, List<String> lines) {
    FeedSpec spec = FeedSpec.newest().withLimit(1_000);
    FeedPage page;
    do {
      page = chat.feed(user, spec);
      page.items()
          .forEach(item -> lines.add(line(user, "feed", item.conversation(), whole(item.entry()))));
      spec = spec.withPageToken(page.nextPageToken());
    } while (page.hasMore());
    SearchSpec all =
        SearchSpec.builder(chat.store(), Query.match(Content.TEXT, "text")).limit(100).build();
    chat.search(user, all).hits().stream()
        .map(hit -> line(user, "finds", hit.timeline().identifier(), of(hit.entry())))
        .sorted()
        .forEach(lines::add);
  }

  private void addNewDevice(Messenger chat, String user, List<String> lines) {
    DeviceState device = new DeviceState(user, clock);
    DevicePage page;
    do {
      page = chat.sync(user, device.position(), DeviceOptions.defaults().withState());
      device.apply(page);
    } while (page.hasMore());
    for (ConversationView view : device.conversations()) {
      lines.add(
          line(user, "device", of(view.row()), view.departure(), view.isBanned(), view.ttl()));
      device
          .messages(view.name())
          .forEach(full -> lines.add(line(user, "holds", view.name(), whole(full))));
    }
  }

  private static String of(RosterMember member) {
    return line(member.user(), member.cursorSequenceId(), of(member.shared()), of(member.fields()));
  }

  private static String of(Conversation row) {
    Entry last = row.orThrow().lastMessage();
    return line(
        row.timeline().identifier(),
        last == null ? "" : of(last),
        row.unreadCount(),
        row.cursorSequenceId(),
        of(row.meta()),
        of(row.membership()));
  }

  /** A load counts reactions anew, so it may name other users as the latest. */
  private static String whole(Entry full) {
    Map<String, String> reactions = new TreeMap<>();
    full.reactions().forEach((kind, one) -> reactions.put(kind, line(one.count(), one.isMine())));
    return line(
        of(full),
        full.isWithheld(),
        full.areAdditionsWithheld(),
        full.ttl(),
        reactions,
        full.earlier().stream().map(one -> line(one.editTime(), of(one.fields()))).toList());
  }

  private static String of(Entry entry) {
    return line(
        entry.sequenceId(),
        entry.appendTime(),
        entry.revision(),
        entry.recalled(),
        of(entry.message()));
  }

  /** Without the two fields by which a cluster knows its own membership records. */
  private static String of(Message message) {
    Map<String, Object> fields = new TreeMap<>(message.fields());
    fields.keySet().removeAll(List.of("member_version", "delivery_id"));
    return fields.toString();
  }

  private static String line(Object... parts) {
    return Arrays.toString(parts);
  }
}
