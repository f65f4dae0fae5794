package io.tideline.lab.torture;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The writes to one conversation of the messenger workload, and what was acknowledged of them.
 * Every text is unique. Each join and leave has a message, so the conversation itself says who was
 * a member when, also after calls of unknown outcome.
 *
 * <p>Threading: safe for many threads.
 */
final class Talk {
  static final String TEXT = "text";
  static final String JOINED = "joined";
  static final String LEFT = "left";

  private static final String LIKE = "like";

  /** Changes go to the newest messages, whose delivery they may overtake. */
  private static final int TARGETS = 20;

  private final TidelineClient client;
  private final Messenger messenger;
  private final String name;
  private final List<String> users;
  private final boolean isTrimmed;
  private final AtomicLong texts = new AtomicLong();
  private final NavigableSet<Long> sent = new ConcurrentSkipListSet<>();
  private final Set<Long> mayBeDeleted = ConcurrentHashMap.newKeySet();
  private final Set<Long> withdrawn = ConcurrentHashMap.newKeySet();

  /** The id of the CHANGE entry that brought each edited text. */
  private final Map<String, Long> edits = new ConcurrentHashMap<>();

  /**
   * @param users who may join
   * @param isTrimmed whether others remove its oldest messages
   */
  Talk(
      TidelineClient client,
      Messenger messenger,
      String name,
      List<String> users,
      boolean isTrimmed) {
    this.client = client;
    this.messenger = messenger;
    this.name = name;
    this.users = List.copyOf(users);
    this.isTrimmed = isTrimmed;
  }

  String name() {
    return name;
  }

  List<String> users() {
    return users;
  }

  /** Makes one write, and says of which kind. */
  String step(Random random) {
    String user = anyUser(random);
    int dice = random.nextInt(100);
    try {
      if (dice < 18) {
        return dice < 12
            ? change(MemberChange.builder().join(user), JOINED, user)
            : change(MemberChange.builder().leave(user), LEFT, user);
      }
      if (dice < 70 || sent.isEmpty()) {
        sent.add(messenger.send(name, user, newMessage()).sequenceId());
        return "sent";
      }
      return alter(user, random);
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.NOT_A_MEMBER && e.code() != ErrorCode.DEDUP_WINDOW_EXPIRED) {
        throw e;
      }
      return "refused";
    }
  }

  /** Sends through a client that may give up first, and never repeats it; says how that ended. */
  String sendOnce(Messenger doomed, Random random) {
    try {
      sent.add(doomed.send(name, anyUser(random), newMessage()).sequenceId());
      return "sent";
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.NOT_A_MEMBER && !ChatCalls.isTrouble(e)) {
        throw e;
      }
      return e.isOutcomeUnknown() ? "abandoned" : "refused";
    }
  }

  private String change(MemberChange.Builder change, String what, String user) {
    Message announcement = Message.builder().put(TEXT, newText()).put(what, user).build();
    return messenger.changeMembers(name, change.message(announcement).build()).changedCount() > 0
        ? what
        : "refused";
  }

  private String alter(String user, Random random) {
    List<Long> newest = sent.reversed().stream().limit(TARGETS).toList();
    long id = newest.get(random.nextInt(newest.size()));
    try {
      return alter(id, user, random.nextInt(10));
    } catch (TidelineException e) {
      // Another writer has deleted or recalled it.
      if (e.code() != ErrorCode.ENTRY_NOT_FOUND
          && e.code() != ErrorCode.CONDITION_FAILED
          && !(isTrimmed && e.code() == ErrorCode.NOT_RETAINED)) {
        throw e;
      }
      return "refused";
    }
  }

  private String alter(long id, String user, int dice) {
    if (dice < 4) {
      String text = newText();
      edits.put(
          text,
          messenger
              .edit(name, id, Message.builder().put(TEXT, text).build())
              .changeSequenceId()
              .orElseThrow());
      return "edited";
    }
    if (dice < 6) {
      EntryUpdate.Builder update =
          EntryUpdate.builder().addToSet(Messenger.REACTION_PREFIX + LIKE, user);
      var _ = client.update(messenger.conversation(name), id, update.announced().build());
      return "reacted";
    }
    if (dice < 7) {
      EntryUpdate.Builder update =
          EntryUpdate.builder().removeFromSet(Messenger.REACTION_PREFIX + LIKE, users);
      var _ = client.update(messenger.conversation(name), id, update.announced().build());
      return "removed_from_set";
    }
    if (dice < 9) {
      var _ = messenger.recall(name, id);
      withdrawn.add(id);
      return "recalled";
    }
    mayBeDeleted.add(id);
    var _ = client.tryDelete(messenger.conversation(name), id, true);
    withdrawn.add(id);
    return "deleted";
  }

  String anyUser(Random random) {
    return users.get(random.nextInt(users.size()));
  }

  private Message newMessage() {
    return Message.builder().put(TEXT, newText()).build();
  }

  private String newText() {
    return name + " " + texts.incrementAndGet();
  }

  /** The conversation as it is now. */
  TalkModel read() {
    NavigableMap<Long, Entry> messages = new TreeMap<>();
    for (Entry entry : client.scan(ScanSpec.of(messenger.conversation(name)))) {
      if (entry.kind() == EntryKind.MESSAGE) {
        messages.put(entry.sequenceId(), entry);
      }
    }
    return new TalkModel(name, messenger.describe(name).isLarge(), messages, Map.copyOf(edits));
  }

  /** Finds acknowledged writes that the conversation lacks, and messages that it must not have. */
  void check(TalkModel model, Consumer<String> findings) {
    for (long id : sent) {
      Entry entry = model.messages().get(id);
      if (entry == null
          ? !mayBeDeleted.contains(id)
          : withdrawn.contains(id) && !entry.recalled()) {
        findings.accept(name + " has lost an acknowledged write of id " + id);
      }
    }
    Set<String> seen = new HashSet<>();
    Set<String> members = new HashSet<>();
    for (Entry entry : model.messages().values()) {
      Message message = entry.message();
      message.getString(JOINED).ifPresent(members::add);
      message.getString(LEFT).ifPresent(members::remove);
      if (!message.getString(TEXT).map(seen::add).orElse(true)) {
        findings.accept(name + " has a message twice: " + entry);
      }
      if (!message.getString("sender").map(members::contains).orElse(true)) {
        findings.accept(name + " has a message of a stranger: " + entry);
      }
    }
  }
}
