package io.tideline.tools.transfer;

import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import com.google.common.io.BaseEncoding;
import com.google.common.primitives.ImmutableLongArray;
import io.tideline.client.ConversationChange;
import io.tideline.client.ConversationHistory;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Projection;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.Value;
import io.tideline.server.messenger.Sight;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.chat.LogNote.Standing;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.data.ValueJson;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;

/**
 * Gives a conversation the members, bans and limits that the export of a messenger notes.
 *
 * <p>A member joins without the history, is hidden what they could not read in the source, and only
 * then gets the history. So an interruption leaves nobody with too much, and the next run completes
 * it. Former members do not join, for they would be members meanwhile. Thread-safe.
 */
final class AccessImport {
  /** Fit a call, also with the longest names. */
  private static final int USERS_PER_CALL = 200;

  private static final int IDS_PER_CALL = 1_000;
  private static final int PAGE_ENTRIES = 1_000;
  private static final int USERS_AT_ONCE = 8;

  private final TidelineClient client;
  private final Messenger chat;
  private final String memberships;
  private final AtomicLong joined = new AtomicLong();
  private final AtomicLong banned = new AtomicLong();
  private final AtomicLong outside = new AtomicLong();
  private final AtomicLong withoutHistory = new AtomicLong();
  private final AtomicLong withoutBans = new AtomicLong();
  private final AtomicLong withoutTtl = new AtomicLong();

  /** The messages of a conversation, oldest first, and which of them the log has. */
  private record Stored(ImmutableLongArray ids, ImmutableLongArray millis, BitSet areLogged) {}

  AccessImport(TidelineClient client, Messenger chat, String memberships) {
    this.client = client;
    this.chat = chat;
    this.memberships = memberships;
  }

  /**
   * Bans, joins and hides.
   *
   * @param candidates those of the log's members who have not left the conversation here
   */
  void admit(
      InputConversations.Conversation input, LoggedConversation log, List<String> candidates) {
    String name = input.name();
    List<LogNote.Member> all = log.members();
    List<String> bans =
        all.stream()
            .filter(one -> one.standing() == Standing.BANNED)
            .map(LogNote.Member::user)
            .toList();
    for (List<String> some : Lists.partition(bans, USERS_PER_CALL)) {
      if (tryChange(name, step().ban(some))) {
        banned.addAndGet(some.size());
      }
    }
    Map<String, Message> present = new HashMap<>();
    chat.roster(name).forEach(member -> present.put(member.user(), member.shared()));
    Map<String, LogNote.Member> byUser = new HashMap<>();
    all.forEach(member -> byUser.put(member.user(), member));
    List<String> admitted =
        candidates.stream()
            .map(byUser::get)
            .gather(
                Gatherers.mapConcurrent(
                    USERS_AT_ONCE,
                    one -> join(one, present) ? List.of(one.user()) : List.<String>of()))
            .flatMap(List::stream)
            .toList();
    outside.addAndGet(all.size() - bans.size() - admitted.size());
    grantHistory(input, all, admitted);
  }

  /** With their shared fields in one step, so that a silenced member cannot write meanwhile. */
  private boolean join(LogNote.Member member, Map<String, Message> present) {
    Message shared = fields(member.shared());
    Message before = present.getOrDefault(member.user(), Message.empty());
    boolean isPresent = present.containsKey(member.user());
    if (isPresent && shared.equals(before)) {
      return true;
    }
    ConversationChange.Builder step = isPresent ? step() : step().join(member.user());
    if (!shared.equals(before)) {
      MetaUpdate.Builder update = MetaUpdate.builder().setAll(shared);
      before.fields().keySet().stream()
          .filter(field -> shared.get(field) == null)
          .forEach(update::remove);
      step.share(member.user(), update.build());
    }
    boolean isDone = tryChange(member.conversation(), step);
    joined.addAndGet(isDone && !isPresent ? 1 : 0);
    return isDone;
  }

  /**
   * Hides from each user what they may not read.
   *
   * @param admitted those of them who are members, and then get the history
   */
  void grantHistory(
      InputConversations.Conversation input, List<LogNote.Member> all, List<String> admitted) {
    Stored stored = read(input);
    Map<String, Message> records =
        MemberSight.records(
            client, memberships, input.name(), Lists.transform(all, LogNote.Member::user));
    Set<String> gaining = Set.copyOf(admitted);
    List<String> ready =
        all.stream()
            .filter(member -> records.containsKey(member.user()))
            .gather(
                Gatherers.mapConcurrent(
                    USERS_AT_ONCE,
                    member -> {
                      Sight sight =
                          MemberSight.of(records.getOrDefault(member.user(), Message.empty()));
                      boolean gains = gaining.contains(member.user());
                      return tryHide(member, sight, gains, stored) && gains
                          ? List.of(member.user())
                          : List.<String>of();
                    }))
            .flatMap(List::stream)
            .toList();
    withoutHistory.addAndGet(admitted.size() - ready.size());
    for (List<String> some : Lists.partition(ready, USERS_PER_CALL)) {
      var _ =
          chat.changeMembers(input.name(), MemberChange.builder().join(some).withHistory().build());
    }
  }

  private Stored read(InputConversations.Conversation input) {
    ImmutableLongArray.Builder ids = ImmutableLongArray.builder();
    ImmutableLongArray.Builder millis = ImmutableLongArray.builder();
    BitSet areLogged = new BitSet();
    int index = 0;
    for (Entry entry :
        client.scan(
            ScanSpec.builder(chat.conversation(input.name()))
                .messagesOnly()
                .pageSize(PAGE_ENTRIES)
                .projection(Projection.of(ChatFormat.SENDER, ChatFormat.TIME_MILLIS))
                .build())) {
      ids.add(entry.sequenceId());
      millis.add(entry.message().getLong(ChatFormat.TIME_MILLIS).orElse(0));
      areLogged.set(index++, input.has(entry.message()));
    }
    return new Stored(ids.build(), millis.build(), areLogged);
  }

  /**
   * The log decides about its own messages, and of the others the user keeps what they see.
   *
   * @param gains whether the history is granted afterwards
   * @return false if the user would have too many hidden ranges
   */
  private boolean tryHide(LogNote.Member member, Sight sight, boolean gains, Stored stored) {
    long through = 0;
    boolean isPrefix = true;
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < stored.ids.length(); i++) {
      long id = stored.ids.get(i);
      boolean mayRead =
          stored.areLogged.get(i)
              ? !member.unreadableMillis().contains(stored.millis.get(i))
              : sight.has(id);
      isPrefix &= !mayRead;
      if (mayRead || !(gains || sight.has(id))) {
        continue;
      }
      if (isPrefix) {
        through = id;
      } else {
        ids.add(id);
      }
    }
    try {
      if (through > 0) {
        chat.clear(member.conversation(), member.user(), through);
      }
      Lists.partition(ids, IDS_PER_CALL)
          .forEach(some -> chat.hide(member.conversation(), member.user(), some));
      return true;
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.TOO_MANY || !gains) {
        throw refused;
      }
      return false;
    }
  }

  /**
   * Sets the TTL and the timer, and adds the fields that the meta lacks.
   *
   * @param noted the conversation's meta
   * @param isUnused whether it had no members, whose messages its TTL must not remove
   */
  void limit(LogNote.Conversation head, Message noted, boolean isUnused) {
    Message.Builder missing = Message.builder();
    Message meta = fields(head.meta());
    meta.fields()
        .forEach(
            (field, value) -> {
              // The first message of an import names the conversation by its identifier.
              if (!field.startsWith(MemberImport.NOTE_PREFIX)
                  && (noted.get(field) == null || Value.of(head.name()).equals(noted.get(field)))) {
                meta.getJson(field)
                    .ifPresentOrElse(
                        json -> missing.putJson(field, json), () -> missing.put(field, value));
              }
            });
    if (!missing.build().isEmpty()) {
      client
          .meta()
          .update(
              chat.conversation(head.name()),
              MetaUpdate.builder().createIfAbsent().setAll(missing.build()).build());
    }
    loadErasedBans(head);
    if (!head.timer().isZero()) {
      chat.setTimer(head.name(), head.timer());
    }
    try {
      if (!head.ttl().isZero()) {
        chat.setTtl(head.name(), head.ttl(), isUnused);
      }
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.CONDITION_FAILED) {
        throw refused;
      }
      withoutTtl.incrementAndGet();
    }
    if (head.isClosed()) {
      var _ = tryChange(head.name(), step().end(ConversationChange.Ending.CLOSE));
    }
  }

  /** They replace the conversation's own, so they must not meet others that it has got here. */
  private void loadErasedBans(LogNote.Conversation head) {
    byte[] bans = BaseEncoding.base64().decode(head.erasedBans());
    if (bans.length == 0) {
      return;
    }
    Identifier conversation = Identifier.of(head.name());
    ConversationHistory history = client.history().conversations(chat.store());
    if (Streams.stream(history.expiries(conversation.values()))
        .anyMatch(one -> one.erasedBans().length > 0 && !Arrays.equals(one.erasedBans(), bans))) {
      withoutBans.incrementAndGet();
    } else {
      history.loadErasedBans(conversation, bans);
    }
  }

  private static ConversationChange.Builder step() {
    return ConversationChange.builder().ignoreRules();
  }

  /** False if the conversation is closed here, or the user who would join is banned. */
  private boolean tryChange(String conversation, ConversationChange.Builder step) {
    try {
      var _ = chat.change(conversation, step.build());
      return true;
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.CONDITION_FAILED
          && refused.code() != ErrorCode.CONVERSATION_CLOSED) {
        throw refused;
      }
      return false;
    }
  }

  private static Message fields(String json) {
    return ValueJson.readMessage(json, _ -> {});
  }

  long joined() {
    return joined.get();
  }

  long banned() {
    return banned.get();
  }

  /** Those who have left, in the source or here. */
  long outside() {
    return outside.get();
  }

  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (withoutHistory.get() > 0) {
      warnings.add(
          "warning: members who got no history, because more than 1,000 separate ranges of it would be hidden from them: %s. Import into a new messenger."
              .formatted(Humans.count(withoutHistory.get())));
    }
    if (withoutBans.get() > 0) {
      warnings.add(
          "warning: conversations that keep their own bans of erased users, and did not get the export's: %s. Import into a new messenger."
              .formatted(Humans.count(withoutBans.get())));
    }
    if (withoutTtl.get() > 0) {
      warnings.add(
          "warning: conversations that did not get their TTL, because it would remove messages at once: %s. Set it with 'tideline messenger ttl'."
              .formatted(Humans.count(withoutTtl.get())));
    }
    return warnings;
  }
}
