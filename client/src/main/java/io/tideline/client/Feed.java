package io.tideline.client;

/**
 * Authors, their followers, and home feeds. Thread-safe.
 *
 * <pre>{@code
 * Feed feed = client.feed("social").createStores();
 * feed.follow("bob", "ana");
 * feed.post("ana", Message.of("text", "hello"));
 * FeedPage home = feed.home("bob", FeedSpec.newest().withLimit(20));
 * }</pre>
 *
 * <p>Each author is a conversation of its {@link #messenger}, whose members are the followers and
 * the author. Use the messenger for edits, recalls, search and live updates.
 *
 * <p>{@link #createStores} marks the stores as a feed's, so that only an author can post to their
 * page. On other stores, calls that could open or change a chat fail with CONDITION_FAILED. Keep
 * this object, because it looks the mark up only once.
 */
public final class Feed {

  private final Messenger messenger;
  private final FeedMark mark;

  Feed(Messenger messenger) {
    this.messenger = messenger;
    this.mark = messenger.feedMark();
  }

  /**
   * As {@link Messenger#createStores()}, and marks the stores as a feed's.
   *
   * @throws TidelineException CONDITION_FAILED if they hold a chat
   */
  public Feed createStores() {
    return createStores(MessengerSettings.defaults());
  }

  /**
   * An author with more followers than {@link MessengerSettings#withFanOutMembersMax} is merged at
   * each read.
   */
  public Feed createStores(MessengerSettings settings) {
    var unused = messenger.createStores(settings);
    mark.set();
    return this;
  }

  public Messenger messenger() {
    return messenger;
  }

  /** Adds the author's posts to the user's home feed, the earlier ones too. It may be repeated. */
  public void follow(String user, String author) {
    mark.require();
    messenger.change(author, ConversationChange.builder().join(user).withHistory().build());
    messenger.awaitDelivery(author);
  }

  /** Takes the author's posts out of the user's home feed. It may be repeated. */
  public void unfollow(String user, String author) {
    mark.require();
    messenger.leave(author, user);
    messenger.forget(author, user);
  }

  /** Adds a post, which gets the field "sender". It reaches the author's own home feed too. */
  public ConversationChangeResult post(String author, Message post) {
    return post(author, ConversationChange.by(author).message(post));
  }

  /** Posts once, however often it is repeated with this key within the dedup window. */
  public ConversationChangeResult post(String author, Message post, String key) {
    return post(author, ConversationChange.by(author).message(post).key(key));
  }

  private ConversationChangeResult post(String author, ConversationChange.Builder post) {
    mark.require();
    try {
      return messenger.change(author, post.build());
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.NOT_A_MEMBER) {
        throw refused;
      }
    }
    messenger.change(author, ConversationChange.builder().join(author).withHistory().build());
    return messenger.change(author, post.build());
  }

  /**
   * A page of the posts of all whom the user follows, newest first. A new post can take a moment to
   * arrive; {@link Messenger#awaitDelivery(String)} waits for that.
   *
   * @throws TidelineException INVALID_TOKEN for a page token of another user or feed
   */
  public FeedPage home(String user, FeedSpec spec) {
    return messenger.feed(user, spec);
  }

  /**
   * An author's public page as any user sees it, with that user's own reactions marked. It is for
   * accounts.
   */
  public HistoryPage posts(String user, String author, HistorySpec spec) {
    mark.require();
    return messenger.history(user, author, spec.asVisitor());
  }

  /** As {@link Messenger#addReaction}, but the user need not follow the author. */
  public ConversationChangeResult addReaction(
      String author, long sequenceId, String user, String kind) {
    mark.require();
    return messenger.change(
        author, ConversationChange.builder().addReaction(sequenceId, user, kind).build());
  }

  public ConversationChangeResult removeReaction(
      String author, long sequenceId, String user, String kind) {
    return messenger.removeReaction(author, sequenceId, user, kind);
  }

  /**
   * Erases a user as a follower and as an author: also their posts, profile and followers. So the
   * next owner of the name begins with nothing. If it fails, repeat it.
   */
  public ErasureReport eraseUser(String user) {
    mark.require();
    messenger.eraseConversation(user, waitsFor -> {}); // A node of 0.7 would leave it.
    return messenger.eraseUser(user, true);
  }
}
