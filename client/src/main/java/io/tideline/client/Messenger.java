package io.tideline.client;

import io.tideline.client.search.MessageHit;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchSpec;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.DescribeBacklogRequest;
import io.tideline.proto.v1.Guard;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Conversations whose messages the cluster delivers to their members' devices, once and in order.
 *
 * <pre>{@code
 * Messenger chat = client.messenger("chat").createStores();
 * chat.join("team", "ana", "bob");
 * long id = chat.send("team", "ana", Message.of("text", "lunch?")).sequenceId();
 * chat.awaitDelivery("team", id);
 * DevicePage page = chat.sync("bob", DevicePosition.START);
 * }</pre>
 *
 * <p>Its stores are {@code PREFIX_conversations}, {@code PREFIX_inboxes} and {@code
 * PREFIX_memberships}. Thread-safe, and cheap to make.
 */
public final class Messenger {

  /**
   * Stored messages may keep a reaction as a set of users, in the field whose name is this and the
   * reaction. Erasing a user takes them out of such sets, but {@link #addReaction} does not count
   * them.
   */
  public static final String REACTION_PREFIX = "reaction:";

  static final String TEXT = "text";

  private static final Duration TYPING_TTL = Duration.ofSeconds(6);

  /** The server's default for entries. */
  private static final int PAGE_LIMIT = 100;

  private final ClientCore core;
  private final TidelineClient client;
  private final StoreCalls calls;
  private final MemberCalls members;
  private final MemberSends sends;

  Messenger(ClientCore core, CallSettings settings, String store) {
    this.core = core;
    this.client = new TidelineClient(core, settings);
    this.calls = new StoreCalls(core.caller(), settings, store);
    this.members = new MemberCalls(calls, core.requestIds());
    this.sends = new MemberSends(core, settings);
  }

  /** As {@link #createStores(MessengerSettings)}, with the defaults. */
  public Messenger createStores() {
    return createStores(MessengerSettings.defaults());
  }

  /**
   * Creates the stores that are absent. If it fails, repeat it.
   *
   * <p>Stores that an application has fanned out itself are taken over in place, with the members
   * that their membership records name. Stop the programs that write those records first.
   *
   * @return this messenger
   * @throws TidelineException CONDITION_FAILED if delivery was switched off
   */
  public Messenger createStores(MessengerSettings settings) {
    new MessengerSetup(client.stores(), calls, settings).run();
    return this;
  }

  /** The name of the conversation store. */
  public String store() {
    return calls.store();
  }

  /** Whether {@link Feed#createStores} has made its stores those of a feed. */
  public boolean isFeed() {
    return feedMark().isSet();
  }

  FeedMark feedMark() {
    return new FeedMark(client.stores(), calls);
  }

  /** The timeline of a conversation, for the other calls of the client. */
  public TimelineKey conversation(String name) {
    return TimelineKey.of(store(), name);
  }

  /**
   * Replaces the rules of all conversations. Every write that is sent after it returns obeys them.
   * It needs the right to manage the store.
   */
  public void setRules(MessengerRules rules) {
    client.stores().alter(store(), StoreAlteration.builder().rules(rules).build());
  }

  public MessengerRules rules() {
    return client.stores().definition(store()).rules();
  }

  // --- Members. ---

  /**
   * Makes users members, without the earlier history. A conversation begins with its first join.
   */
  public MemberChangeResult join(String conversation, Collection<String> users) {
    return changeMembers(conversation, MemberChange.builder().join(users).build());
  }

  public MemberChangeResult join(String conversation, String... users) {
    return join(conversation, List.of(users));
  }

  /** Removes members. They may still read what they could. */
  public MemberChangeResult leave(String conversation, Collection<String> users) {
    return changeMembers(conversation, MemberChange.builder().leave(users).build());
  }

  public MemberChangeResult leave(String conversation, String... users) {
    return leave(conversation, List.of(users));
  }

  /**
   * Joins and removes users, in order with the messages. Removing a stranger changes nothing, nor
   * does joining a member, unless {@link MemberChange.Builder#withHistory} lets them read more.
   *
   * <p>Up to 1,000 users change atomically. More take several steps; if that fails, repeat it. For
   * fewer users, {@link #change} does the same and can check conditions.
   */
  public MemberChangeResult changeMembers(String conversation, MemberChange change) {
    return members.change(conversation(conversation), change);
  }

  /**
   * Checks conditions and changes members, roles, meta and messages, all in one atomic step. A step
   * that is refused changes nothing.
   *
   * @throws TidelineException NOT_A_MEMBER; CONDITION_FAILED, whose field names the condition;
   *     CONVERSATION_CLOSED; ENTRY_NOT_FOUND
   */
  public ConversationChangeResult change(String conversation, ConversationChange change) {
    return Caller.await(changeAsync(conversation, change), true);
  }

  public CompletableFuture<ConversationChangeResult> changeAsync(
      String conversation, ConversationChange change) {
    TimelineKey key = conversation(conversation);
    Guard guard = change.wire.getGuard();
    return Futures.map(
        members.change(key, change),
        result -> {
          if (guard.hasUser() && result.sequenceId() != 0) {
            core.ownWrites().sent(key, guard.getUser().getStringValue(), result.sequenceId());
          }
          return result;
        });
  }

  /** The present members by name, fetched in pages while they are iterated. */
  public Iterable<String> members(String conversation) {
    return () -> new PageIterator<>(token -> members.page(conversation(conversation), token));
  }

  /**
   * Sets the application's fields of a present or former member, such as "muted". It grants no
   * access, and guards do not see these fields: give a role with {@link
   * ConversationChange.Builder#share}.
   *
   * @throws TidelineException NOT_A_MEMBER if the user never was one; INVALID_NAME for a field that
   *     the cluster keeps, such as "through"
   */
  public void updateMember(String conversation, String user, Message fields) {
    updateMember(conversation, user, MetaUpdate.builder().setAll(fields).build());
  }

  /**
   * As {@link #updateMember(String, String, Message)}, with removals, operations and a key.
   *
   * @throws IllegalArgumentException if the update has a condition or an expected revision, or
   *     would create the record
   */
  public void updateMember(String conversation, String user, MetaUpdate update) {
    members.update(conversation(conversation), user, update);
  }

  /** As {@link #members}, with each member's fields and cursor. */
  public Iterable<RosterMember> roster(String conversation) {
    return roster(conversation, RosterSpec.present());
  }

  /** Chosen members, such as those to notify of a message. */
  public Iterable<RosterMember> roster(String conversation, RosterSpec spec) {
    return () ->
        new PageIterator<>(token -> members.rosterPage(conversation(conversation), spec, token));
  }

  /** Counts a message's recipients, and those who have read it. */
  public ReadBy readBy(String conversation, long sequenceId) {
    return members.readBy(conversation(conversation), sequenceId);
  }

  public ConversationInfo describe(String conversation) {
    return members.describe(conversation(conversation));
  }

  /**
   * Makes messages disappear at this age; {@link Duration#ZERO} keeps them. It is refused if the
   * conversation has older ones already.
   */
  public void setTtl(String conversation, Duration ttl) {
    setTtl(conversation, ttl, false);
  }

  /** As {@link #setTtl(String, Duration)}; with {@code removeOlder}, older messages go at once. */
  public void setTtl(String conversation, Duration ttl, boolean removeOlder) {
    members.setTtl(conversation(conversation), ttl, removeOlder);
  }

  /**
   * Makes each later message disappear at this age; {@link Duration#ZERO} switches that off.
   * Earlier messages keep the life that they were sent with.
   */
  public void setTimer(String conversation, Duration timer) {
    members.setTimer(conversation(conversation), timer);
  }

  // --- Messages. ---

  /**
   * Sends a message, which gets the field "sender". Once this returns, the cluster delivers it.
   *
   * @throws TidelineException NOT_A_MEMBER; CONDITION_FAILED by the {@link #rules}. If the outcome
   *     is unknown, send again with the message key of {@link TidelineException#appendItem}
   */
  public AppendResult send(String conversation, String sender, Message message) {
    return send(conversation, sender, message, SendOptions.defaults());
  }

  /** Sends once, however often it is repeated with this key within the dedup window. */
  public AppendResult send(String conversation, String sender, Message message, String messageKey) {
    return send(conversation, sender, message, SendOptions.defaults().withMessageKey(messageKey));
  }

  /**
   * Sends with a TTL, a message key, or both. With a TTL, a failure has no {@link
   * TidelineException#appendItem}: give a key, and repeat the call if the outcome is unknown.
   */
  public AppendResult send(
      String conversation, String sender, Message message, SendOptions options) {
    return sends.send(item(conversation, message, options), sender, options.ttlMillis);
  }

  public CompletableFuture<AppendResult> sendAsync(
      String conversation, String sender, Message message) {
    return sendAsync(conversation, sender, message, SendOptions.defaults());
  }

  public CompletableFuture<AppendResult> sendAsync(
      String conversation, String sender, Message message, String messageKey) {
    return sendAsync(
        conversation, sender, message, SendOptions.defaults().withMessageKey(messageKey));
  }

  public CompletableFuture<AppendResult> sendAsync(
      String conversation, String sender, Message message, SendOptions options) {
    return sends.sendAsync(item(conversation, message, options), sender, options.ttlMillis);
  }

  private AppendItem item(String conversation, Message message, SendOptions options) {
    AppendItem item = AppendItem.of(conversation(conversation), message);
    return options.messageKey == null ? item : item.withMessageKey(options.messageKey);
  }

  /** Waits until all that the conversation has now is delivered, edits and recalls included. */
  public void awaitDelivery(String conversation) {
    awaitDelivery(conversation, 0);
  }

  /** Waits until all through this id is delivered. Delivery goes on if the deadline passes. */
  public void awaitDelivery(String conversation, long sequenceId) {
    sends.awaitDelivery(conversation(conversation), sequenceId);
  }

  /** Sets these fields of a message, whoever has sent it. {@link #change} can check that. */
  public UpdateResult edit(String conversation, long sequenceId, Message fields) {
    return client.update(
        conversation(conversation),
        sequenceId,
        EntryUpdate.builder().setAll(fields).announced().build());
  }

  /** Removes a message's content, but for the named fields, also from the inboxes. */
  public Removal recall(String conversation, long sequenceId, String... keepFields) {
    return client.tryRecall(conversation(conversation), sequenceId, true, keepFields);
  }

  /**
   * Adds a member's reaction, such as "like" or an emoji. A message takes any number, of up to 64
   * kinds, and {@link Entry#reactions} counts them.
   *
   * @throws TidelineException NOT_A_MEMBER; ENTRY_NOT_FOUND; CONDITION_FAILED if the message is
   *     recalled; TOO_MANY
   */
  public ConversationChangeResult addReaction(
      String conversation, long sequenceId, String user, String kind) {
    return change(
        conversation, ConversationChange.by(user).addReaction(sequenceId, user, kind).build());
  }

  /** Takes back what {@link #addReaction} has added, also after the user has left. */
  public ConversationChangeResult removeReaction(
      String conversation, long sequenceId, String user, String kind) {
    return change(
        conversation, ConversationChange.builder().removeReaction(sequenceId, user, kind).build());
  }

  /** A page of what {@link #addReaction} has added to a message. */
  public ReactionPage reactions(String conversation, ReactionSpec spec) {
    ListReactionsRequest.Builder request =
        spec.toWire().setStore(store()).setTimeline(WireValues.toWire(Identifier.of(conversation)));
    return new ReactionPage(calls.read(UserServiceGrpc.getListReactionsMethod(), request.build()));
  }

  /** Notes that the user has read through this id. The cursor never moves back. */
  public Cursor markRead(String conversation, String user, long sequenceId) {
    Cursor cursor = client.cursors().commit(conversation(conversation), user, sequenceId);
    core.ownWrites().read(cursor.timeline(), user, cursor.sequenceId());
    return cursor;
  }

  /**
   * Deletes messages for this user alone. They leave the user's history, search, list and counts,
   * and their devices with state.
   *
   * @throws TidelineException NOT_A_MEMBER; OUT_OF_RANGE beyond the last id; TOO_MANY above 1,000
   *     ids, or if the user would have more than 1,000 separate ranges hidden in the conversation
   */
  public void hide(String conversation, String user, Collection<Long> sequenceIds) {
    of(user).hide(conversation(conversation), sequenceIds, 0);
  }

  public void hide(String conversation, String user, long... sequenceIds) {
    hide(conversation, user, Arrays.stream(sequenceIds).boxed().toList());
  }

  /** As {@link #hide(String, String, Collection)}, for all messages through this id. */
  public void clear(String conversation, String user, long throughSequenceId) {
    of(user).hide(conversation(conversation), List.of(), throughSequenceId);
  }

  /**
   * Gives up a conversation that the user has left, so that they are a stranger to it.
   *
   * @throws TidelineException CONDITION_FAILED if they are still a member
   */
  public void forget(String conversation, String user) {
    of(user).forget(conversation(conversation));
  }

  // --- Signals. They live only in memory. ---

  /** Shows that a member types, for six seconds. Call it again every three while they do. */
  public void typing(String conversation, String user) {
    signal(conversation, user, Signal.TYPING, "", TYPING_TTL);
  }

  /**
   * Sets a member's signal, such as "here" for presence.
   *
   * @param ttl 1 to 60 seconds
   * @throws TidelineException NOT_A_MEMBER; CONDITION_FAILED by the {@link #rules}; TOO_LARGE above
   *     64 KiB, or 1 KiB with an end user's token; TOO_MANY beyond 4 of a user, or 200 in all
   */
  public void signal(String conversation, String user, String name, String text, Duration ttl) {
    long ttlMillis = Math.max(1, Limits.positive("ttl", ttl).toMillis());
    SignalSender signal = new SignalSender(calls, conversation(conversation), user, name);
    Caller.await(signal.send(0, Utf8.requireWellFormed(text), ttlMillis), false);
  }

  /** Ends a signal before its time, such as {@link Signal#TYPING}. */
  public void clearSignal(String conversation, String user, String name) {
    Caller.await(new SignalSender(calls, conversation(conversation), user, name).clear(), false);
  }

  /** Follows the signals of up to 100 of a user's conversations. Close it. */
  public SignalTail signals(String user, Collection<String> conversations) {
    TailSignalsRequest.Builder request =
        TailSignalsRequest.newBuilder().setStore(store()).setUser(WireNames.toWire(user));
    conversations.stream()
        .distinct()
        .forEach(name -> request.addTimelines(WireValues.toWire(Identifier.of(name))));
    return new SignalTail(core, calls.settings(), request.build()).begin();
  }

  /**
   * Shows an answer while its pieces come, and then sends it as one message with the field "text".
   * Meanwhile it is a signal, which the message names in {@link Signal#DRAFT_FIELD}. If the pieces
   * throw, the draft is cleared and nothing is sent.
   *
   * @throws TidelineException as {@link #send}; a lost draft is no failure
   */
  public AppendResult streamAnswer(String conversation, String sender, Iterable<String> pieces) {
    return streamAnswer(
        conversation, sender, pieces, Message.builder().build(), SendOptions.defaults());
  }

  /**
   * As above, with further fields and options for the message. A repetition with a message key has
   * the same draft name, so it is the same message if its text is.
   */
  public AppendResult streamAnswer(
      String conversation,
      String sender,
      Iterable<String> pieces,
      Message fields,
      SendOptions options) {
    String key = options.messageKey == null ? core.requestIds().next() : options.messageKey;
    String name = AnswerDraft.nameOf(key);
    CallSettings brief = calls.settings().withDeadlineNanos(AnswerDraft.WHOLE_NANOS);
    AnswerDraft draft =
        new AnswerDraft(
            new SignalSender(
                new StoreCalls(core.caller(), brief, store()),
                conversation(conversation),
                sender,
                name));
    boolean wasSent = false;
    draft.begin();
    try {
      pieces.forEach(draft::append);
      Message message =
          fields.toBuilder().put(TEXT, draft.text()).put(Signal.DRAFT_FIELD, name).build();
      AppendResult sent = send(conversation, sender, message, options.withMessageKey(key));
      wasSent = true;
      return sent;
    } finally {
      draft.end(wasSent);
    }
  }

  // --- What a user sees. ---

  /**
   * Up to 100 events that are new for a device.
   *
   * @throws TidelineException INVALID_TOKEN for a position of another user or store
   */
  public DevicePage sync(String user, DevicePosition position) {
    return sync(user, position, DeviceOptions.defaults());
  }

  /** As {@link #sync(String, DevicePosition)}, with a limit of 1 to 1,000. */
  public DevicePage sync(String user, DevicePosition position, int limit) {
    return Caller.await(syncAsync(user, position, limit), false);
  }

  /**
   * As {@link #sync(String, DevicePosition)}, for example with the events for a {@link
   * DeviceState}.
   */
  public DevicePage sync(String user, DevicePosition position, DeviceOptions options) {
    return Caller.await(syncAsync(user, position, options), false);
  }

  public CompletableFuture<DevicePage> syncAsync(String user, DevicePosition position, int limit) {
    return syncAsync(user, position, DeviceOptions.defaults().withLimit(limit));
  }

  public CompletableFuture<DevicePage> syncAsync(
      String user, DevicePosition position, DeviceOptions options) {
    return atInbox(user).sync(position, options);
  }

  /** The pages of {@link #sync} as they come. Close it. */
  public DeviceTail tail(String user, DevicePosition position) {
    return tail(user, position, DeviceOptions.defaults());
  }

  public DeviceTail tail(String user, DevicePosition position, DeviceOptions options) {
    return atInbox(user).tail(position, options);
  }

  /**
   * The newest 100 messages that the user may see in a conversation.
   *
   * @throws TidelineException NOT_A_MEMBER if the user never was one
   */
  public HistoryPage history(String user, String conversation) {
    return history(user, conversation, 0, PAGE_LIMIT);
  }

  /**
   * A page of the history.
   *
   * @param beforeSequenceId only smaller ids; 0 for the newest
   * @param limit 1 to 1,000
   */
  public HistoryPage history(String user, String conversation, long beforeSequenceId, int limit) {
    return history(user, conversation, HistorySpec.before(beforeSequenceId).withLimit(limit));
  }

  /** A page around a message or a date, in either direction, or of the messages that match. */
  public HistoryPage history(String user, String conversation, HistorySpec spec) {
    return of(user).history(Identifier.of(conversation), spec);
  }

  /** A page of the messages of all conversations that the user is in; see {@link Feed#home}. */
  public FeedPage feed(String user, FeedSpec spec) {
    return atInbox(user).feed(spec);
  }

  /** The conversations that the user is or was in, newest first, fetched in pages. */
  public Iterable<Conversation> conversations(String user) {
    return conversations(user, ListOptions.defaults());
  }

  /** Prefer this with {@link ListOptions#fromInbox} for users with many conversations. */
  public Iterable<Conversation> conversations(String user, ListOptions options) {
    return atList(user, options).conversations(options);
  }

  /** The number for a badge. The user's own messages are not unread. */
  public UnreadTotal unread(String user) {
    return unread(user, ListOptions.defaults());
  }

  /** Prefer this with {@link ListOptions#fromInbox} for users with many conversations. */
  public UnreadTotal unread(String user, ListOptions options) {
    return atList(user, options).unread(options);
  }

  /** Finds what was typed into a {@link Query#searchBox}, in the field "text". */
  public SearchResult<MessageHit> search(String user, String text) {
    return search(user, SearchSpec.of(store(), Query.searchBox(TEXT, text)));
  }

  /** Searches what the user may see within the spec's scope. Its store is {@link #store}. */
  public SearchResult<MessageHit> search(String user, SearchSpec spec) {
    if (!spec.store().equals(store())) {
      throw new IllegalArgumentException("the search is in " + spec.store() + ", not " + store());
    }
    CallSettings routed = atMemberships(user).calls().settings();
    return new SearchClient(core.caller(), routed).messagesOf(user, spec);
  }

  // --- Administration. ---

  /**
   * Erases a user's inbox, memberships, cursors and reactions, and waits until that is complete. If
   * it fails, repeat it. In a {@link Feed} it also erases their page, with posts, profile and
   * followers.
   *
   * @param withMessages also recalls all that the user has sent
   */
  public ErasureReport eraseUser(String user, boolean withMessages) {
    return eraseUser(user, withMessages, waitsFor -> {});
  }

  /** As {@link #eraseUser(String, boolean)}, and tells now and then what it waits for. */
  public ErasureReport eraseUser(String user, boolean withMessages, Consumer<String> progress) {
    return of(user).erase(withMessages, progress);
  }

  /**
   * Erases a conversation with its members and all copies, and frees its name. If it fails, repeat
   * it.
   */
  public ErasureReport eraseConversation(String conversation, Consumer<String> progress) {
    return client
        .stores()
        .eraseAndReport(ErasureSpec.of(store()).withTimeline(conversation), progress);
  }

  /** What waits for delivery, for each partition in key order. */
  public List<PartitionBacklog> backlog() {
    DescribeBacklogRequest request = DescribeBacklogRequest.newBuilder().setStore(store()).build();
    return calls
        .read(DeliveryServiceGrpc.getDescribeBacklogMethod(), request)
        .getPartitionsList()
        .stream()
        .map(PartitionBacklog::new)
        .toList();
  }

  /** The index of what was delivered lies with the inbox. */
  private UserCalls atList(String user, ListOptions options) {
    return options.isFromInbox ? atInbox(user) : atMemberships(user);
  }

  private UserCalls atInbox(String user) {
    return of(user).through(core.caller().userRoutes().toInbox(calls, user));
  }

  private UserCalls atMemberships(String user) {
    return of(user).through(core.caller().userRoutes().toMemberships(calls, user));
  }

  private UserCalls of(String user) {
    return new UserCalls(core, calls, WireNames.toWire(user));
  }
}
