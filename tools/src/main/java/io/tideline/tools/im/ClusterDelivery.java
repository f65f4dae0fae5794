package io.tideline.tools.im;

import io.tideline.client.MemberChange;
import io.tideline.client.Messenger;
import io.tideline.client.search.SearchSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** The cluster keeps the members and delivers, so each step is one call. */
record ClusterDelivery(Messenger messenger, Memberships memberships) implements Delivery {

  @Override
  public void addFounders(String conversation, Collection<String> users) {
    if (users.isEmpty()) {
      return;
    }
    Set<String> founders = new TreeSet<>(users);
    UUID id = UUID.nameUUIDFromBytes(founders.toString().getBytes(StandardCharsets.UTF_8));
    messenger.changeMembers(
        conversation, MemberChange.builder().join(founders).requestId(id.toString()).build());
  }

  @Override
  public void join(String conversation, String user) {
    messenger.changeMembers(
        conversation, MemberChange.builder().join(user).message(ImMessage.joined(user)).build());
  }

  @Override
  public void leave(String conversation, String user) {
    messenger.changeMembers(
        conversation, MemberChange.builder().leave(user).message(ImMessage.left(user)).build());
  }

  @Override
  public List<String> members(String conversation) {
    List<String> members = new ArrayList<>();
    messenger.members(conversation).forEach(members::add);
    return members;
  }

  @Override
  public boolean isMember(String conversation, String user) {
    return memberships.includes(user, conversation, Long.MAX_VALUE);
  }

  @Override
  public long send(String conversation, String sender, String text, String messageKey) {
    return messenger
        .send(conversation, sender, ImMessage.text(sender, text), messageKey)
        .sequenceId();
  }

  /** The cluster delivers changes as it does messages. */
  @Override
  public void changed(String conversation, long changeId) {}

  @Override
  public void await(String conversation) {
    messenger.awaitDelivery(conversation);
  }

  @Override
  public ImHits search(String user, SearchSpec.Builder spec, int limit) {
    return ImHits.collect(
        spec.build(),
        page -> messenger.search(user, page),
        _ -> true,
        new UserView(messenger, user)::message,
        limit);
  }
}
