package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.tideline.client.Cursor;
import io.tideline.client.ErrorCode;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Meta;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Projection;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Progress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;

/**
 * Gives the imported conversations of a messenger their members and titles, and marks the history
 * as read.
 *
 * <p>It runs after the messages are written, so the cluster delivers none of them to those who
 * join. For each conversation it moves the cursors, joins who has no membership record, and then
 * notes in the meta how far it has come. So an interrupted run is completed by the next, with or
 * without a checkpoint. A repeated one changes nothing, not even for a user who was erased.
 *
 * <p>Threading: one thread runs it once, and it gives each conversation a virtual thread.
 */
final class MemberImport {
  /** Begins the names of the fields that imports keep in a conversation's meta. */
  static final String NOTE_PREFIX = "imported_";

  /** In a conversation's meta: the id through which senders have joined and cursors have moved. */
  private static final String THROUGH = "imported_through";

  /** In a conversation's meta: a hash of the last list of members. */
  private static final String LISTED = "imported_members";

  /** In a conversation's meta: what people call it. */
  private static final String NAME = "name";

  /** Their writes share log entries. Each holds a page in memory. */
  private static final int CONVERSATIONS_AT_ONCE = 32;

  /** Of all conversations together. Each reader needs a call of its own. */
  private static final int CURSORS_AT_ONCE = 256;

  private static final int PAGE_ENTRIES = 1_000;

  /** The cluster's limit for the reader of a cursor. */
  private static final int USER_BYTES_MAX = 128;

  private final TidelineClient client;
  private final Messenger chat;
  private final String memberships;
  private final Outline outline;
  private final ReactionImport reactions;
  private final MemberRemoval removal;
  private final AccessImport access;
  private final Semaphore commits = new Semaphore(CURSORS_AT_ONCE);
  private final AtomicLong joined = new AtomicLong();
  private final AtomicLong former = new AtomicLong();
  private final AtomicLong unfit = new AtomicLong();
  private final AtomicLong behind = new AtomicLong();
  private final AtomicLong denied = new AtomicLong();
  private final AtomicLong doubtful = new AtomicLong();
  private final AtomicLong outdated = new AtomicLong();
  private final AtomicLong timed = new AtomicLong();
  private final AtomicLong edits = new AtomicLong();
  private final AtomicLong withoutFields = new AtomicLong();

  MemberImport(
      TidelineClient client,
      String conversations,
      String memberships,
      Outline outline,
      MemberRemoval removal) {
    this.outline = outline;
    this.removal = removal;
    this.client = client;
    this.chat = client.messengerOn(conversations);
    this.memberships = memberships;
    this.access = new AccessImport(client, chat, memberships);
    this.reactions = new ReactionImport(client, chat, outline);
  }

  void run(InputConversations input, Progress progress) {
    AtomicLong done = new AtomicLong();
    input
        .drain()
        .gather(Gatherers.mapConcurrent(CONVERSATIONS_AT_ONCE, this::completeIfAllowed))
        .forEach(
            isComplete -> {
              denied.addAndGet(isComplete ? 0 : 1);
              progress.update(done.incrementAndGet(), -1);
            });
  }

  private boolean completeIfAllowed(InputConversations.Conversation input) {
    if (denied.get() > 0) {
      return false;
    }
    try {
      complete(input);
      return true;
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.PERMISSION_DENIED) {
        throw refused;
      }
      return false;
    }
  }

  private void complete(InputConversations.Conversation input) {
    TimelineKey timeline = chat.conversation(input.name());
    Message noted = client.meta().get(timeline).map(Meta::fields).orElse(Message.empty());
    timed.addAndGet(chat.describe(input.name()).timer().isPresent() ? 1 : 0);
    if (input.needsFields()) {
      StoredFields.Counts counts = new StoredFields(client, timeline, input).complete();
      edits.addAndGet(counts.written());
      withoutFields.addAndGet(counts.refused());
      reactions.add(input, noted);
    }
    Optional<String> title =
        outline.titleOf(input.name()).filter(text -> !text.equals(input.name()));
    // Any other name is the application's.
    if (title.isPresent()
        && (noted.get(NAME) == null || Value.of(input.name()).equals(noted.get(NAME)))) {
      client
          .meta()
          .update(timeline, MetaUpdate.builder().createIfAbsent().set(NAME, title.get()).build());
    }
    outline
        .logOf(input.name())
        .ifPresentOrElse(
            log -> addLogged(input, log, noted), () -> addMembers(input, timeline, noted));
  }

  private void addLogged(
      InputConversations.Conversation input, LoggedConversation log, Message noted) {
    LogNote.Conversation head = log.headIfNew(noted).orElse(null);
    long after = noted.getLong(THROUGH).orElse(0);
    ImportedRange range = read(input, after);
    if (head == null) {
      outdated.addAndGet(range.through() > after ? 1 : 0);
      return;
    }
    TimelineKey timeline = chat.conversation(input.name());
    Set<String> present = new HashSet<>();
    chat.members(input.name()).forEach(present::add);
    removal.remove(input.name(), log, present);
    List<String> users =
        log.members().stream()
            .filter(member -> member.standing() == LogNote.Standing.MEMBER)
            .map(LogNote.Member::user)
            .toList();
    Map<String, Message> records = records(input.name(), users);
    if (range.through() > after && !records.isEmpty()) {
      markRead(timeline, whoMayPass(timeline, range, records), range.through());
    }
    List<String> joining =
        users.stream()
            .filter(user -> !records.containsKey(user) && !present.contains(user))
            .toList();
    markRead(timeline, joining, range.through());
    access.admit(
        input,
        log,
        users.stream()
            .filter(user -> present.contains(user) || !records.containsKey(user))
            .toList());
    access.limit(head, noted, present.isEmpty());
    MetaUpdate.Builder note =
        MetaUpdate.builder().createIfAbsent().set(THROUGH, range.through()).setIfAbsent(LISTED, "");
    log.noteAsImported(head, note);
    client.meta().update(timeline, note.build());
  }

  private void addMembers(
      InputConversations.Conversation input, TimelineKey timeline, Message noted) {
    MemberHistory history = outline.membersOf(input.name());
    long after = noted.getLong(THROUGH).orElse(0);
    ImportedRange range = read(input, after);
    String list = Long.toHexString(MessageIdentity.hash(0, String.join("\0", input.listed())));
    boolean hasNewList = input.hasList() && !noted.getString(LISTED).orElse("").equals(list);
    if (range.through() == after && !hasNewList && !history.hasNewEvents(noted)) {
      return;
    }
    Set<String> present = new HashSet<>();
    chat.members(input.name()).forEach(present::add);
    Set<String> users = new TreeSet<>(present);
    // A sender whom a list omits may have been removed. An earlier input may have brought the list.
    if (!input.hasList() && noted.getString(LISTED).isEmpty()) {
      users.addAll(history.newArrivals(noted, after > 0));
      range
          .senders()
          .forEach(
              (sender, lastMillis) -> {
                if (users.contains(sender) || history.isRemoved(sender)) {
                  return;
                }
                if (history.mayHaveLeft(lastMillis, noted)) {
                  doubtful.incrementAndGet();
                } else {
                  users.add(sender);
                }
              });
    }
    MetaUpdate.Builder note = MetaUpdate.builder().createIfAbsent().set(THROUGH, range.through());
    history.noteAsImported(noted, note);
    if (hasNewList) {
      users.addAll(input.listed());
      note.set(LISTED, list);
    }
    if (noted.isEmpty()) {
      note.setIfAbsent(NAME, input.name());
    }

    List<String> fit = users.stream().filter(MemberImport::canHaveCursor).toList();
    unfit.addAndGet(users.size() - fit.size());
    Map<String, Message> records = records(input.name(), fit);
    // A record may lag behind its member, and joining again would give them the history.
    List<String> joining =
        fit.stream().filter(user -> !records.containsKey(user) && !present.contains(user)).toList();
    former.addAndGet(records.values().stream().filter(MemberSight::hasLeft).count());
    if (range.through() > after && !records.isEmpty()) {
      markRead(timeline, whoMayPass(timeline, range, records), range.through());
    }
    markRead(timeline, joining, range.through());
    // A first import that was interrupted may have joined some, and not given them their history.
    List<LogNote.Member> late =
        (after == 0 ? fit : joining)
            .stream()
                .filter(user -> present.contains(user) || !records.containsKey(user))
                .map(user -> member(input.name(), user))
                .filter(member -> !member.unreadableMillis().isEmpty())
                .toList();
    Set<String> lateUsers = new TreeSet<>(Lists.transform(late, LogNote.Member::user));
    join(input.name(), joining.stream().filter(user -> !lateUsers.contains(user)).toList(), true);
    if (!late.isEmpty()) {
      access.grantHistory(input, late, join(input.name(), List.copyOf(lateUsers), false));
    }
    client.meta().update(timeline, note.build());
  }

  private LogNote.Member member(String conversation, String user) {
    return new LogNote.Member(
        conversation,
        user,
        LogNote.Standing.MEMBER,
        outline.unreadableMillis(conversation, user),
        "{}");
  }

  /** Returns all but those who are banned here. A refusal does not say who they are. */
  private List<String> join(String conversation, List<String> users, boolean withHistory) {
    if (users.isEmpty()) {
      return users;
    }
    try {
      MemberChange.Builder change = MemberChange.builder().join(users);
      MemberChange whole = (withHistory ? change.withHistory() : change).build();
      joined.addAndGet(chat.changeMembers(conversation, whole).changedCount());
      return users;
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.CONDITION_FAILED) {
        throw refused;
      }
      if (users.size() == 1) {
        former.incrementAndGet();
        return List.of();
      }
      return Lists.partition(users, Math.ceilDiv(users.size(), 2)).stream()
          .flatMap(half -> join(conversation, half, withHistory).stream())
          .toList();
    }
  }

  private ImportedRange read(InputConversations.Conversation input, long after) {
    String second = input.isDated() ? ChatFormat.TIME_MILLIS : ChatFormat.TEXT;
    ScanSpec scan =
        ScanSpec.builder(chat.conversation(input.name()))
            .from(after + 1)
            .messagesOnly()
            .pageSize(PAGE_ENTRIES)
            .projection(Projection.of(ChatFormat.SENDER, second))
            .build();
    return new ImportedRange(input, after, client.scan(scan));
  }

  private static boolean canHaveCursor(String user) {
    return user.getBytes(StandardCharsets.UTF_8).length <= USER_BYTES_MAX && user.indexOf(0) < 0;
  }

  private Map<String, Message> records(String conversation, List<String> users) {
    return MemberSight.records(client, memberships, conversation, users);
  }

  private List<String> whoMayPass(
      TimelineKey timeline, ImportedRange range, Map<String, Message> records) {
    Map<String, Long> cursors = new HashMap<>();
    client.cursors().list(timeline).forEach(one -> cursors.put(one.reader(), one.sequenceId()));
    List<String> passing = new ArrayList<>();
    records.forEach(
        (user, record) -> {
          long hidden = record.get("earlier") == null ? record.getLong("after").orElse(0) : 0;
          long readThrough = Math.max(cursors.getOrDefault(user, 0L), hidden);
          if (MemberSight.hasLeft(record) || readThrough >= range.through()) {
            return;
          }
          if (range.mayPass(user, readThrough)) {
            passing.add(user);
          } else {
            behind.incrementAndGet();
          }
        });
    return passing;
  }

  private void markRead(TimelineKey timeline, Collection<String> users, long through) {
    if (through > 0) {
      users.stream()
          .filter(MemberImport::canHaveCursor)
          .gather(Gatherers.mapConcurrent(CURSORS_AT_ONCE, user -> commit(timeline, user, through)))
          .forEach(moved -> {});
    }
  }

  private Cursor commit(TimelineKey timeline, String user, long through) {
    commits.acquireUninterruptibly();
    try {
      return client.cursors().commit(timeline, user, through);
    } finally {
      commits.release();
    }
  }

  List<String> warnings() {
    List<String> warnings = new ArrayList<>(outline.warnings());
    warnings.addAll(access.warnings());
    if (doubtful.get() > 0) {
      warnings.add(
          "warning: senders who did not join, because a newer export with removals was imported before: %s. Add those who belong, and import the oldest export first."
              .formatted(Humans.count(doubtful.get())));
    }
    if (timed.get() > 0) {
      warnings.add(
          "warning: conversations with a timer, which also ends the messages that an import adds, counted from their own times: %s. To keep those, switch it off and repeat the command with --restore."
              .formatted(Humans.count(timed.get())));
    }
    if (outdated.get() > 0) {
      warnings.add(
          "warning: conversations whose present members all got the added messages, because this export or a newer one was imported before: %s. Import the oldest export first."
              .formatted(Humans.count(outdated.get())));
    }
    if (withoutFields.get() > 0) {
      warnings.add(
          "warning: messages whose threads or reactions were not converted, because they changed meanwhile or would become too large: %s. Repeat the command."
              .formatted(Humans.count(withoutFields.get())));
    }
    if (reactions.refused() > 0) {
      warnings.add(
          "warning: reactions that got no record, because their conversation is closed, their message is gone or has 64 kinds, or a name does not fit: %s."
              .formatted(Humans.count(reactions.refused())));
    }
    if (denied.get() > 0) {
      warnings.add(
          "warning: members and read marks of %s were left out. Repeat the command with the permissions read, append and edit on store %s, and read on store %s."
              .formatted(Humans.count(denied.get(), "conversation"), chat.store(), memberships));
    }
    if (unfit.get() > 0) {
      warnings.add(
          "warning: members left out, because their names have more than %s bytes, or U+0000: %s."
              .formatted(USER_BYTES_MAX, Humans.count(unfit.get())));
    }
    return warnings;
  }

  /** To follow another sentence. A user counts once for each conversation. */
  String sentences() {
    return sentence(
            "Members who joined, with the history marked as read", joined.get() + access.joined())
        + sentence("Members who were removed, as in the export", removal.count())
        + sentence("Users who are banned, as in the export", access.banned())
        + sentence("Members who have left, and stay out", former.get() + access.outside())
        + sentence("Members whose read marks stay before earlier unread messages", behind.get())
        + sentence("Edits that completed stored threads and reactions", edits.get())
        + sentence("Reactions written as records", reactions.written());
  }

  private static String sentence(String what, long count) {
    return count == 0 ? "" : " " + what + ": " + Humans.count(count) + ".";
  }

  ObjectNode addTo(ObjectNode json) {
    json.putObject("members")
        .put("joined", joined.get() + access.joined())
        .put("removed", removal.count())
        .put("banned", access.banned())
        .put("former", former.get() + access.outside())
        .put("with_unread", behind.get())
        .put("unfit_names", unfit.get())
        .put("denied_conversations", denied.get());
    return json.put("edits", edits.get()).put("reaction_records", reactions.written());
  }
}
