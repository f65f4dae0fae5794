package io.tideline.tools.im;

import io.tideline.client.AppendItem;
import io.tideline.client.FanOut;
import io.tideline.client.FanOutResult;
import io.tideline.client.Identifier;
import io.tideline.client.Membership;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * For stores without delivery, as before cluster version 0.5: this program keeps the {@link
 * Members} and writes their inboxes itself. Releases before 0.5 can work beside it.
 */
record FanOutDelivery(TidelineClient client, Members members, Memberships memberships)
    implements Delivery {

  @Override
  public void addFounders(String conversation, Collection<String> users) {
    members.addFounders(conversation, users);
  }

  /**
   * The message goes to the user's inbox too. By it, devices find what was written before senders
   * knew of the user.
   */
  @Override
  public void join(String conversation, String user) {
    Optional<Members.Member> present = members.member(conversation, user);
    Members.Member member = present.orElseGet(() -> new Members.Member(Im.newKey(), false));
    if (member.isAnnounced()) {
      return;
    }
    if (present.isEmpty()) {
      members.add(conversation, user, head(conversation).lastSequenceId(), member);
    }
    append(conversation, ImMessage.joined(user), member.key() + "+");
    members.announced(conversation, user);
  }

  @Override
  public void leave(String conversation, String user) {
    Optional<Members.Member> member = members.member(conversation, user);
    if (member.isEmpty()) {
      // A join may have failed after it let him read, and before senders knew of him.
      members.endIfOpen(conversation, user, head(conversation).lastSequenceId());
      return;
    }
    // He gets it as the last one.
    long last = append(conversation, ImMessage.left(user), member.get().key() + "-");
    members.end(conversation, user, last);
    boolean unused = members.remove(conversation, user);
  }

  @Override
  public List<String> members(String conversation) {
    return members.inboxes(conversation).stream().map(user -> ImStores.text(user, 0)).toList();
  }

  @Override
  public boolean isMember(String conversation, String user) {
    return members.member(conversation, user).isPresent();
  }

  @Override
  public long send(String conversation, String sender, String text, String messageKey) {
    return append(conversation, ImMessage.text(sender, text), messageKey);
  }

  @Override
  public void changed(String conversation, long changeId) {
    fanOut(conversation, changeId, Message.builder(), conversation + "#" + changeId);
  }

  /** Each write has reached the inboxes when it returns. */
  @Override
  public void await(String conversation) {}

  @Override
  public ImHits search(String user, SearchSpec.Builder spec, int limit) {
    Map<Identifier, Membership> own = memberships.of(user);
    return ImHits.collect(
        spec.scope(SearchScope.timelines(own.keySet())).build(),
        client.search()::messages,
        hit ->
            Objects.requireNonNull(own.get(hit.timeline().identifier()))
                .includes(hit.entry().sequenceId()),
        (_, entry) -> ImMessage.of(entry),
        limit);
  }

  /** The conversation first: what an inbox names must be there. */
  private long append(String conversation, Message message, String messageKey) {
    long id =
        client
            .append(
                AppendItem.of(ImStores.conversation(conversation), message)
                    .withMessageKey(messageKey))
            .sequenceId();
    fanOut(conversation, id, message.toBuilder(), messageKey);
    return id;
  }

  private void fanOut(String conversation, long id, Message.Builder fields, String messageKey) {
    List<Identifier> inboxes = members.inboxes(conversation, id);
    if (inboxes.isEmpty()) {
      return; // All who were members then have left.
    }
    Message message =
        fields.put(ImMessage.CONVERSATION, conversation).put(ImMessage.SEQUENCE_ID, id).build();
    FanOutResult unused =
        client
            .fanOut(
                FanOut.builder(message)
                    .messageKey(messageKey)
                    .inboxes(ImStores.INBOXES, inboxes)
                    .build())
            .orThrow();
  }

  private TimelineHead head(String conversation) {
    return client.head(ImStores.conversation(conversation));
  }
}
