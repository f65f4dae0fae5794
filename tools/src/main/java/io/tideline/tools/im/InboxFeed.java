package io.tideline.tools.im;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.InboxBatch;
import io.tideline.client.InboxEvent;
import io.tideline.client.InboxReference;
import io.tideline.client.InboxState;
import io.tideline.client.InboxSync;
import io.tideline.client.InboxSyncSpec;
import io.tideline.client.Projection;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** For stores without delivery: a device's updates, read from its inbox by {@link InboxSync}. */
final class InboxFeed implements Feed {

  private final TidelineClient client;
  private final Memberships memberships;
  private final String user;
  private final InboxSync inbox;

  /** What was pulled and not handed out yet, because a message it names could not be read. */
  private @Nullable InboxBatch pending;

  /** This feed also reads after a take-over, until the device has caught up. */
  private final UserView view;

  /** Tells that the inbox has got something; opened when somebody waits for that. */
  private @Nullable Tail news;

  @SuppressWarnings("deprecation") // Stores without delivery have no other sync.
  InboxFeed(TidelineClient client, Memberships memberships, String user, InboxState state) {
    this.client = client;
    this.memberships = memberships;
    this.view = new UserView(ImStores.messenger(client), user);
    this.user = user;
    this.inbox =
        client.inboxSync(
            InboxSyncSpec.builder(ImStores.inbox(user), ImStores.CONVERSATIONS)
                .reference(InboxFeed::reference)
                .conversations(() -> memberships.of(user))
                .build(),
            state);
  }

  /** A copy has a sender; a notice of a change has none. */
  private static Optional<InboxReference> reference(Entry entry) {
    return entry
        .message()
        .getString(ImMessage.CONVERSATION)
        .map(
            conversation ->
                new InboxReference(
                    Identifier.of(conversation),
                    entry.message().getLong(ImMessage.SEQUENCE_ID).orElseThrow(),
                    entry.message().get(ImMessage.SENDER) != null));
  }

  /**
   * The next updates; none without {@code hasMore} if there is nothing new. After a failure the
   * next pull brings what this one would have, and says that there may be more: that was read
   * before.
   */
  @Override
  public ImDevice.Pulled pull() {
    boolean wasReadBefore = pending != null;
    if (pending == null) {
      pending = inbox.pull();
    }
    InboxBatch batch = pending;
    List<ImUpdate> updates = new ArrayList<>();
    batch.events().forEach(event -> update(event).ifPresent(updates::add));
    pending = null;
    return new ImDevice.Pulled(
        updates, new ImDeviceState.OfInbox(batch.state()), batch.hasMore() || wasReadBefore);
  }

  @Override
  public void awaitNews(Duration atMost) throws InterruptedException {
    Tail tail = news;
    if (tail == null) {
      tail =
          client.tail(
              TailSpec.builder(ImStores.INBOXES)
                  .after(Identifier.of(user), inbox.state().inboxPosition())
                  .projection(Projection.noFields())
                  .build());
      news = tail;
    }
    try {
      Optional<TailEvent> event = tail.next(atMost);
      while (event.isPresent()) {
        event = tail.next(Duration.ZERO);
      }
    } catch (TidelineException ended) {
      close();
      throw ended;
    }
  }

  @Override
  public void close() {
    if (news != null) {
      news.close();
      news = null;
    }
  }

  InboxState state() {
    return inbox.state();
  }

  /** Has the next pulls look into every conversation; see {@link InboxSync#readConversations}. */
  void readConversations() {
    inbox.readConversations();
  }

  private Optional<ImUpdate> update(InboxEvent event) {
    return switch (event) {
      case InboxEvent.Delivered delivered when changesWhatIsNotHis(delivered) -> Optional.empty();
      case InboxEvent.Delivered delivered ->
          Optional.of(update(ImStores.text(delivered.conversation(), 0), delivered.entry()));
      case InboxEvent.Lost lost ->
          Optional.of(
              new ImUpdate.Lost(
                  ImStores.text(lost.conversation(), 0), lost.from(), lost.through()));
      case InboxEvent.Damaged damaged ->
          Optional.of(
              new ImUpdate.Lost(
                  ImStores.text(damaged.conversation(), 0), damaged.from(), damaged.through()));
      case InboxEvent.FellBack fell ->
          Optional.of(new ImUpdate.ReadingConversations(fell.through() - fell.from() + 1));
      case InboxEvent.Back _ -> Optional.of(new ImUpdate.ReadingInbox());
      case InboxEvent.Restarted restarted ->
          restarted.timeline().store().equals(ImStores.CONVERSATIONS)
              ? Optional.of(
                  new ImUpdate.Restarted(ImStores.text(restarted.timeline().identifier(), 0)))
              : Optional.empty();
      // Nobody writes such here; what an inbox has that no conversation has is not a message.
      case InboxEvent.Own _ -> Optional.empty();
      case InboxEvent.Unreadable _ -> Optional.empty();
      case InboxEvent.Unplaced _ -> Optional.empty();
    };
  }

  /** With his own token he gets no such entry; with an account's he must not be shown it. */
  private boolean changesWhatIsNotHis(InboxEvent.Delivered delivered) {
    Entry entry = delivered.entry();
    return entry.kind() == EntryKind.CHANGE
        && !memberships.includes(
            user, ImStores.text(delivered.conversation(), 0), entry.targetSequenceId());
  }

  private ImUpdate update(String conversation, Entry entry) {
    if (entry.kind() == EntryKind.MESSAGE) {
      return new ImUpdate.Received(conversation, view.message(conversation, entry));
    }
    return read(ImStores.conversation(conversation), entry.targetSequenceId())
        .<ImUpdate>map(
            target -> new ImUpdate.Changed(conversation, view.message(conversation, target)))
        .orElseGet(() -> new ImUpdate.Removed(conversation, entry.targetSequenceId()));
  }

  private Optional<Entry> read(TimelineKey conversation, long id) {
    try {
      return client.get(conversation, id);
    } catch (TidelineException gone) {
      if (gone.code() == ErrorCode.NOT_RETAINED) {
        return Optional.empty();
      }
      throw gone;
    }
  }
}
