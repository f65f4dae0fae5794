package io.tideline.tools.im;

import io.tideline.client.AppendItem;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Membership;
import io.tideline.client.Message;
import io.tideline.client.ReadConsistency;
import io.tideline.client.Removal;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.tools.query.SearchBoxFallback;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

  /** What names users and groups: leaves room for both ends of a conversation in a message key. */
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,40}");

  /** Room for the longest emoji and for words like "thanks"; no spaces or control characters. */
  private static final Pattern REACTION = Pattern.compile("[^\\p{Z}\\p{Cc}]{1,16}");

  /** Some screens of hits, since not all of them may be the user's. */
  private static final int SEARCH_PAGE_HITS = 100;

  /** Ten pages: a busy group that somebody has left may have millions of hits that are not his. */
  private static final int SEARCH_HIDDEN_HITS_MAX = 1_000;

  private final TidelineClient client;
  private final Members members;
  private final InboxWriter inboxes;

  public Im(TidelineClient client) {
    // A membership begins after the newest message, which a replica that lags does not know.
    this.client = client.withReadConsistency(ReadConsistency.LINEARIZABLE);
    this.members = new Members(this.client);
    this.inboxes = new InboxWriter(this.client, members);
  }

  /** Creates the stores that are absent; inboxes keep entries for 14 days. */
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
    requireName(user);
    requireName(other);
    String conversation =
        user.compareTo(other) < 0 ? "single:" + user + ":" + other : "single:" + other + ":" + user;
    create(conversation, "single", List.of(user, other));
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
    users.forEach(Im::requireName);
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
      members.addFounders(conversation, users);
    }
    var _ =
        ImStores.insertAbsent(
            client,
            ImStores.CONVERSATIONS,
            Map.of(Identifier.of(conversation), Message.of("kind", kind)));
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
    return members.inboxes(conversation).stream().map(user -> ImStores.text(user, 0)).toList();
  }

  /** Whether a user is a member now. {@link #send} does not ask. */
  public boolean isMember(String conversation, String user) {
    return members.member(conversation, user).isPresent();
  }

  /**
   * Makes a user a member: he sees what is written from now on. Does nothing if he is one. If this
   * fails, repeat it: it goes on where it came to.
   *
   * <p>The message that tells of it goes to his inbox too. With it his devices find what was
   * written between the id he begins after and the moment from which senders knew of him.
   */
  public void join(String conversation, String user) {
    requireName(user);
    Optional<Members.Member> present = members.member(conversation, user);
    Members.Member member = present.orElseGet(() -> new Members.Member(newKey(), false));
    if (member.isAnnounced()) {
      return;
    }
    if (present.isEmpty()) {
      members.add(conversation, user, head(conversation).lastSequenceId(), member);
    }
    append(conversation, ImMessage.membership(user, user + " joined"), member.key() + "+");
    members.announced(conversation, user);
  }

  /**
   * Ends a membership: the user keeps what was written until now. Does nothing if he is no member.
   * If this fails, repeat it: it goes on where it came to.
   */
  public void leave(String conversation, String user) {
    Optional<Members.Member> member = members.member(conversation, user);
    if (member.isEmpty()) {
      // A join may have failed after it let him read, and before senders knew of him.
      members.endIfOpen(conversation, user, head(conversation).lastSequenceId());
      return;
    }
    // He gets it as the last one.
    long last =
        append(conversation, ImMessage.membership(user, user + " left"), member.get().key() + "-");
    members.end(conversation, user, last);
    boolean unused = members.remove(conversation, user);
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
    return append(conversation, ImMessage.text(sender, text), messageKey);
  }

  /** The conversation first: what an inbox names must be there. */
  private long append(String conversation, Message message, String messageKey) {
    long id =
        client
            .append(
                AppendItem.of(ImStores.conversation(conversation), message)
                    .withMessageKey(messageKey))
            .sequenceId();
    inboxes.copy(conversation, id, message, messageKey);
    return id;
  }

  /**
   * Replaces a message's text; every device learns of it. If it fails, look at the message before
   * trying again: the text may be there, and the inboxes not told.
   */
  public void edit(String conversation, long id, String text) {
    client
        .update(
            ImStores.conversation(conversation),
            id,
            EntryUpdate.builder()
                .set(ImMessage.TEXT, text)
                .set(ImMessage.EDITED, true)
                .announced()
                .build())
        .changeSequenceId()
        .ifPresent(change -> inboxes.notice(conversation, change));
  }

  /**
   * Takes a message's content back, but not its place in a thread; every device learns of it.
   * Copies in inboxes that were not read yet keep the content until they expire; devices show it
   * until they come to the change.
   */
  public void recall(String conversation, long id) {
    TimelineKey timeline = ImStores.conversation(conversation);
    Removal removal;
    try {
      removal = client.tryRecall(timeline, id, true, ImMessage.REPLIES, ImMessage.THREAD);
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.FEATURE_NOT_ACTIVE) {
        throw e;
      }
      // Before cluster version 0.5, the text goes only with all other fields.
      removal = client.tryRecall(timeline, id, true);
    }
    removal.changeSequenceId().ifPresent(change -> inboxes.notice(conversation, change));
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
    if (!members.includes(user, conversation, id)) {
      throw new IllegalArgumentException(user + " may not read #" + id + " of " + conversation);
    }
    EntryUpdate.Builder update =
        EntryUpdate.builder().increment(ImMessage.REACTION_UPDATES, 1).requestId(key).announced();
    String field = ImMessage.REACTION + Reactions.canonical(reaction);
    if (isOn) {
      update.addToSet(field, user);
    } else {
      update.removeFromSet(field, user);
      // Older programs store a reaction as it was typed.
      client.get(ImStores.conversation(conversation), id).stream()
          .flatMap(entry -> entry.message().fields().keySet().stream())
          .filter(name -> !name.equals(field) && Reactions.canonical(name).equals(field))
          .forEach(name -> update.removeFromSet(name, user));
    }
    client
        .update(ImStores.conversation(conversation), id, update.build())
        .changeSequenceId()
        .ifPresent(change -> inboxes.notice(conversation, change));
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
   * conversations that a user is or was in: at most 10,000 (TOO_MANY). Gives up after 1,000 hits
   * that he may not read.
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
    return SearchBoxFallback.run(rewrite -> visibleHits(user, rewrite.apply(query), limit));
  }

  private ImHits visibleHits(String user, Query query, int limit) {
    Map<String, Membership> memberships = members.memberships(user);
    SearchSpec spec =
        SearchSpec.builder(ImStores.CONVERSATIONS, query)
            .scope(
                SearchScope.timelines(memberships.keySet().stream().map(Identifier::of).toList()))
            .limit(SEARCH_PAGE_HITS)
            .highlight()
            .build();
    List<ImHit> found = new ArrayList<>();
    int hidden = 0;
    for (MessageHit hit : client.search().allMessages(spec)) {
      String conversation = ImStores.text(hit.timeline().identifier(), 0);
      ImMessage message = ImMessage.of(hit.entry());
      // The index does not know who may read what: nothing from before he joined or after he left.
      if (message.kind() == ImMessage.Kind.TEXT
          && Objects.requireNonNull(memberships.get(conversation)).includes(message.id())) {
        found.add(new ImHit(conversation, message, hit.highlights().stream().findFirst()));
      } else if (++hidden == SEARCH_HIDDEN_HITS_MAX) {
        return new ImHits(found, true);
      }
      if (found.size() >= limit) {
        break;
      }
    }
    return new ImHits(found, false);
  }

  private TimelineHead head(String conversation) {
    return client.head(ImStores.conversation(conversation));
  }

  static String requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name '" + name + "' is not 1 to 40 letters, digits, '_', '.' or '-'");
    }
    return name;
  }
}
