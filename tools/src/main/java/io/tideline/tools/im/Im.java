package io.tideline.tools.im;

import io.tideline.client.ConversationChange;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaUpdate;
import io.tideline.client.ReadConsistency;
import io.tideline.client.RosterMember;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineHead;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.ValueJson;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * An instant messenger: what its servers do with Tideline. {@link ImReader} has what devices do.
 *
 * <p>Nothing is kept here; all is in the stores, so any number of these work side by side. Failures
 * are {@link TidelineException}s. A send that failed is repeated with its key: each member gets it
 * once.
 *
 * <p>Thread-safe.
 */
public final class Im {

  /** What the token of a user must allow, so that an {@link ImReader} can work with it. */
  public static final List<PolicyRule> POLICY =
      List.of(
          PolicyRule.own(ImStores.INBOXES),
          PolicyRule.own(ImStores.MEMBERSHIPS),
          PolicyRule.member(ImStores.CONVERSATIONS, ImStores.MEMBERSHIPS).withCursors());

  /** What names groups. */
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,40}");

  /** The cluster's limit for the reader of a cursor. */
  private static final int USER_BYTES_MAX = 128;

  /** Fits on a line. */
  private static final int TITLE_CODE_POINTS_MAX = 80;

  /** Room for the longest emoji and for words like "thanks"; no spaces or control characters. */
  private static final Pattern REACTION = Pattern.compile("[^\\p{Z}\\p{Cc}]{1,16}");

  /** Some screens of hits, since not all of them are shown. */
  private static final int SEARCH_PAGE_HITS = 100;

  private final TidelineClient client;
  private final Messenger messenger;

  public Im(TidelineClient client) {
    // A membership begins after the newest message, which a replica that lags does not know.
    this.client = client.withReadConsistency(ReadConsistency.LINEARIZABLE);
    this.messenger = ImStores.messenger(this.client);
  }

  /** Creates the stores that are absent. Inboxes keep entries for 14 days. */
  public void createStores() {
    createStores(ImStores.INBOX_TTL);
  }

  /** As {@link #createStores()}, with another time for the inboxes. */
  public void createStores(Duration inboxTtl) {
    ImStores.create(client, inboxTtl);
  }

  // --- Conversations and their members. ---

  /**
   * The conversation of two users; made if there is none.
   *
   * @return its id, the same for both
   */
  public String single(String user, String other) {
    for (String name : List.of(user, other)) {
      if (requireUser(name).contains(":")) {
        throw new IllegalArgumentException(
            "the name '"
                + name
                + "' has a ':', which separates the names in a conversation of two");
      }
    }
    String conversation =
        user.compareTo(other) < 0 ? "single:" + user + ":" + other : "single:" + other + ":" + user;
    create(conversation, "single", List.of(user, other));
    if (!isMember(conversation, user)) {
      join(conversation, user); // The user was erased, and has come back.
    }
    return conversation;
  }

  /**
   * A group with this name and these members, if there is none of that name; else nothing is done.
   * If this fails, repeat it.
   *
   * @return its id
   */
  public String group(String name, Collection<String> users) {
    String conversation = groupId(name);
    users.forEach(Im::requireUser);
    create(conversation, "group", users);
    return conversation;
  }

  /** The id of the group with this name. */
  public static String groupId(String name) {
    return "group:" + requireName(name);
  }

  /**
   * The meta comes last: if it is there, the members are. Until then whoever wants the conversation
   * writes the same members again. One that has had messages and lacks its meta, as after a
   * deletion of its timeline, has no founders any more: they join.
   */
  private void create(String conversation, String kind, Collection<String> users) {
    if (exists(conversation)) {
      return;
    }
    if (head(conversation).lastSequenceId() > 0) {
      users.forEach(user -> join(conversation, user));
    } else {
      addFounders(conversation, users);
    }
    // The client retries a batch after an unknown outcome, but not a single insert.
    MetaBatch meta =
        MetaBatch.builder(ImStores.CONVERSATIONS)
            .insert(Identifier.of(conversation), Message.of("kind", kind))
            .build();
    TidelineException error = client.meta().putAll(meta).getFirst().error();
    if (error != null && error.code() != ErrorCode.META_ALREADY_EXISTS) {
      throw error;
    }
  }

  /** Adds the first members, without a message. A late repeat brings back nobody who has left. */
  void addFounders(String conversation, Collection<String> users) {
    if (users.isEmpty()) {
      return;
    }
    Set<String> founders = new TreeSet<>(users);
    UUID id = UUID.nameUUIDFromBytes(founders.toString().getBytes(StandardCharsets.UTF_8));
    messenger.changeMembers(
        conversation, MemberChange.builder().join(founders).key(id.toString()).build());
  }

  /**
   * Makes a user a member of the group with this name, and the group if there is none.
   *
   * @return its id
   */
  public String enter(String name, String user) {
    String conversation = group(name, List.of(user));
    join(conversation, user); // Somebody else may have made it, just now too.
    return conversation;
  }

  private boolean exists(String conversation) {
    return client.meta().get(ImStores.conversation(conversation)).isPresent();
  }

  /** The members now, by name. */
  public List<String> members(String conversation) {
    List<String> members = new ArrayList<>();
    messenger.members(conversation).forEach(members::add);
    return members;
  }

  /** As {@link #members}, each with their shared fields, such as a role. */
  List<String> membersWithRoles(String conversation) {
    List<String> members = new ArrayList<>();
    for (RosterMember one : messenger.roster(conversation)) {
      members.add(
          one.user()
              + (one.shared().isEmpty() ? "" : " " + Json.write(ValueJson.write(one.shared()))));
    }
    return members;
  }

  /** Whether a user is a member now. */
  public boolean isMember(String conversation, String user) {
    return client
        .meta()
        .get(ImStores.membership(user, conversation))
        .filter(record -> record.fields().get(ImStores.THROUGH) == null)
        .isPresent();
  }

  /**
   * Makes a user a member: he sees what is written from now on. Does nothing if he is one. If this
   * fails, repeat it.
   */
  public void join(String conversation, String user) {
    requireUser(user);
    messenger.changeMembers(
        conversation, MemberChange.builder().join(user).message(ImMessage.joined(user)).build());
  }

  /**
   * Ends a membership: the user keeps what was written until now. Does nothing if he is no member.
   * If this fails, repeat it.
   */
  public void leave(String conversation, String user) {
    messenger.changeMembers(
        conversation, MemberChange.builder().leave(user).message(ImMessage.left(user)).build());
  }

  /** Gives a conversation a title for all members; an empty one removes it. */
  public void rename(String conversation, String user, String title) {
    requireMember(conversation, user);
    int length = title.codePointCount(0, title.length());
    if (length > TITLE_CODE_POINTS_MAX) {
      throw new IllegalArgumentException(
          "the title has " + length + " characters; give at most " + TITLE_CODE_POINTS_MAX);
    }
    var _ =
        client
            .meta()
            .update(
                ImStores.conversation(conversation),
                MetaUpdate.builder().set(ImStores.TITLE, title).createIfAbsent().build());
  }

  /** Leaves a conversation out of the user's badge, or counts it again. */
  public void mute(String conversation, String user, boolean isMuted) {
    MetaUpdate.Builder update =
        isMuted
            ? MetaUpdate.builder().set(ImStores.MUTED, true)
            : MetaUpdate.builder().remove(ImStores.MUTED);
    messenger.updateMember(conversation, user, update.build());
  }

  /** Makes later messages disappear at this age; zero switches that off. */
  public void setTimer(String conversation, String user, Duration timer) {
    requireMember(conversation, user);
    messenger.setTimer(conversation, timer);
  }

  private void requireMember(String conversation, String user) {
    if (!isMember(conversation, user)) {
      throw new IllegalArgumentException(user + " is not in " + conversation);
    }
  }

  // --- Messages. ---

  /** A key for one message: made once, and used for each attempt to send it. */
  public static String newKey() {
    return UUID.randomUUID().toString();
  }

  /**
   * Sends a text to all members.
   *
   * @param messageKey names the message; if this fails, repeat it with the same one
   * @return its id in the conversation
   */
  public long send(String conversation, String sender, String text, String messageKey) {
    return messenger
        .send(conversation, sender, ImMessage.text(sender, text), messageKey)
        .sequenceId();
  }

  /** Waits until the members' inboxes have all that was written in a conversation. */
  public void awaitDelivery(String conversation) {
    messenger.awaitDelivery(conversation);
  }

  /** Replaces a message's text; every device learns of it. */
  public void edit(String conversation, long id, String text) {
    var _ =
        messenger.edit(
            conversation,
            id,
            Message.builder().put(ImMessage.TEXT, text).put(ImMessage.EDITED, true).build());
  }

  /** Takes a message's content back, but not its place in a thread; every device learns of it. */
  public void recall(String conversation, long id) {
    var _ = messenger.recall(conversation, id, ImMessage.REPLIES, ImMessage.THREAD);
  }

  /**
   * Adds a user's reaction to a message, or takes it back; every device learns of it.
   *
   * @param key names this change; if it fails, repeat it with the same one
   * @throws IllegalArgumentException if the user may not read the message, or for a wrong reaction
   */
  public void react(
      String conversation, long id, String user, String reaction, boolean isOn, String key) {
    if (!REACTION.matcher(Reactions.bare(reaction)).matches()) {
      throw new IllegalArgumentException(
          "the reaction '" + reaction + "' is not 1 to 16 characters without spaces");
    }
    if (viewOf(user).read(conversation, id).isEmpty()) {
      throw new IllegalArgumentException(user + " may not read #" + id + " of " + conversation);
    }
    String kind = Reactions.canonical(reaction);
    boolean isInSet = isInSet(conversation, id, user, kind);
    // Other programs store a reaction as it was typed.
    List<String> others = new ArrayList<>(viewOf(user).ownSpellings(conversation, id, kind));
    others.remove(kind);
    if (isOn && (isInSet || !others.isEmpty())) {
      return;
    }
    reactInRecord(conversation, id, user, kind, isOn, key);
    others.forEach(spelling -> reactInRecord(conversation, id, user, spelling, false, newKey()));
    if (isInSet) {
      removeFromSet(conversation, id, user, kind);
    }
  }

  /** Whether the user has this reaction to a message in any spelling, as a record or in a set. */
  boolean hasReacted(String conversation, long id, String user, String reaction) {
    String kind = Reactions.canonical(reaction);
    return isInSet(conversation, id, user, kind)
        || !viewOf(user).ownSpellings(conversation, id, kind).isEmpty();
  }

  private UserView viewOf(String user) {
    return new UserView(messenger, user);
  }

  private void reactInRecord(
      String conversation, long id, String user, String kind, boolean isOn, String key) {
    ConversationChange.Builder step = ConversationChange.builder().key(key);
    messenger.change(
        conversation,
        (isOn ? step.addReaction(id, user, kind) : step.removeReaction(id, user, kind)).build());
  }

  private boolean isInSet(String conversation, long id, String user, String kind) {
    return message(conversation, id)
        .filter(message -> message.reactions().getOrDefault(kind, List.of()).contains(user))
        .isPresent();
  }

  /** Stored messages may have reactions as sets of users, in any spelling. */
  private void removeFromSet(String conversation, long id, String user, String kind) {
    EntryUpdate.Builder update =
        EntryUpdate.builder().increment(ImMessage.REACTION_UPDATES, 1).announced();
    client.get(ImStores.conversation(conversation), id).stream()
        .flatMap(entry -> entry.message().fields().keySet().stream())
        .filter(name -> Reactions.canonical(name).equals(ImMessage.REACTION + kind))
        .forEach(name -> update.removeFromSet(name, user));
    var _ = client.update(ImStores.conversation(conversation), id, update.build());
  }

  /** A message as it is now; empty if there is none with this id. */
  public Optional<ImMessage> message(String conversation, long id) {
    return client
        .get(ImStores.conversation(conversation), id)
        .filter(entry -> entry.kind() == EntryKind.MESSAGE)
        .map(ImMessage::of);
  }

  /**
   * Finds the newest messages for what was typed into a {@link Query#searchBox}, in all
   * conversations that a user is or was in.
   *
   * @param limit at least 1
   */
  public ImHits search(String user, String words, int limit) {
    return search(user, Query.searchBox(ImMessage.TEXT, words), limit);
  }

  /** As {@link #search}, but the last word may go on. */
  ImHits searchWhileTyping(String user, String words, int limit) {
    return search(user, Query.searchBox(ImMessage.TEXT, words).prefix(), limit);
  }

  private ImHits search(String user, Query query, int limit) {
    SearchSpec.Builder spec =
        SearchSpec.builder(ImStores.CONVERSATIONS, query).limit(SEARCH_PAGE_HITS).highlight();
    return ImHits.collect(spec.build(), page -> messenger.search(user, page), limit);
  }

  private TimelineHead head(String conversation) {
    return client.head(ImStores.conversation(conversation));
  }

  /** Any name that a member can have, since imports bring their own. */
  static String requireUser(String name) {
    if (name.isBlank() || name.getBytes(StandardCharsets.UTF_8).length > USER_BYTES_MAX) {
      throw new IllegalArgumentException(
          "the name '" + name + "' is blank, or has more than " + USER_BYTES_MAX + " bytes");
    }
    return name;
  }

  private static String requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name '" + name + "' is not 1 to 40 letters, digits, '_', '.' or '-'");
    }
    return name;
  }
}
