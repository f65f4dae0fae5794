package io.tideline.tools.im;

import io.tideline.client.ConversationRange;
import io.tideline.client.Identifier;
import io.tideline.client.Membership;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaListSpec;
import io.tideline.client.MetaResult;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Projection;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;

/**
 * For {@link FanOutDelivery}: who is in which conversation, kept twice, as it is asked twice: by
 * conversation for senders, by user for devices.
 *
 * <p>The two are written one after the other. A user who joins has his membership first, so that
 * his devices know the conversation when his inbox gets its first message; of a user who leaves the
 * end is written first, so that his devices stop there, whatever is still sent to him.
 *
 * <p>Each method that writes may be repeated after it failed.
 */
final class Members {

  private static final String SINCE = "since";
  private static final String KEY = "key";
  private static final String ANNOUNCED = "announced";

  private static final int PAGE_SIZE = 1_000;

  /** The most that one call may write. */
  private static final int BATCH_SIZE = 1_000;

  private final TidelineClient client;

  Members(TidelineClient client) {
    this.client = client;
  }

  /** Who gets what is sent now. */
  List<Identifier> inboxes(String conversation) {
    return inboxes(conversation, Long.MAX_VALUE);
  }

  /** Who gets what the conversation has at this id: the members but those who joined after it. */
  List<Identifier> inboxes(String conversation, long id) {
    List<Identifier> users = new ArrayList<>();
    MetaListSpec spec =
        MetaListSpec.of(ImStores.MEMBERS)
            .withPrefix(conversation)
            .withPageSize(PAGE_SIZE)
            .withProjection(Projection.of(SINCE));
    for (Meta meta : client.meta().list(spec)) {
      if (meta.fields().getLong(SINCE).orElse(0) < id) {
        users.add(Identifier.of(ImStores.text(meta.timeline().identifier(), 1)));
      }
    }
    return users;
  }

  /**
   * A member.
   *
   * @param key what the messages that tell of his coming and leaving begin their keys with: whoever
   *     repeats a part of it sends none twice
   * @param isAnnounced whether the members were told that he came
   */
  record Member(String key, boolean isAnnounced) {}

  /** Who senders know as a member; empty if they know no such user. */
  Optional<Member> member(String conversation, String user) {
    return client
        .meta()
        .get(ImStores.member(conversation, user))
        .map(
            meta ->
                new Member(
                    meta.fields().getString(KEY).orElseThrow(),
                    meta.fields().getBoolean(ANNOUNCED).orElse(false)));
  }

  private static Message fieldsOf(Member member, long since) {
    return Message.builder()
        .put(SINCE, since)
        .put(KEY, member.key())
        .put(ANNOUNCED, member.isAnnounced())
        .build();
  }

  /**
   * Adds the first members, who see the whole conversation. Whoever has left or joined since an
   * earlier attempt stays as they are.
   */
  void addFounders(String conversation, Collection<String> users) {
    Message whole = Memberships.fieldsOf(Membership.after(0));
    for (List<String> batch :
        users.stream().distinct().gather(Gatherers.windowFixed(BATCH_SIZE)).toList()) {
      Map<Identifier, Message> memberships = new HashMap<>();
      Map<Identifier, Message> founders = new HashMap<>();
      for (String user : batch) {
        memberships.put(Identifier.of(user, conversation), whole);
        founders.put(Identifier.of(conversation, user), fieldsOf(new Member(Im.newKey(), true), 0));
      }
      List<Identifier> earlier = ImStores.insertAbsent(client, ImStores.MEMBERSHIPS, memberships);
      if (!earlier.isEmpty()) {
        for (MetaResult found : client.meta().getAll(ImStores.MEMBERSHIPS, earlier)) {
          if (found.orThrow().map(Meta::fields).filter(whole::equals).isEmpty()) {
            String user = ImStores.text(found.timeline().identifier(), 0);
            founders.remove(Identifier.of(conversation, user));
          }
        }
      }
      var _ = ImStores.insertAbsent(client, ImStores.MEMBERS, founders);
    }
  }

  /**
   * The user sees what comes after this id, and still what he saw when he was a member before.
   * After the former id if that was written already, by an attempt that did not come to its end:
   * devices may have read on from there.
   */
  void add(String conversation, String user, long lastSequenceId, Member member) {
    TimelineKey key = ImStores.membership(user, conversation);
    List<ConversationRange> ranges =
        new ArrayList<>(
            client
                .meta()
                .get(key)
                .map(meta -> Memberships.membershipOf(meta.fields()).ranges())
                .orElse(List.of()));
    if (ranges.isEmpty() || ranges.getLast().through() != Long.MAX_VALUE) {
      ranges.add(ConversationRange.after(lastSequenceId));
      client.meta().put(key, Memberships.fieldsOf(new Membership(ranges)));
    }
    client
        .meta()
        .put(ImStores.member(conversation, user), fieldsOf(member, ranges.getLast().after()));
  }

  /** The members were told of the user. */
  void announced(String conversation, String user) {
    client
        .meta()
        .update(
            ImStores.member(conversation, user), MetaUpdate.builder().set(ANNOUNCED, true).build());
  }

  /** Nothing more is sent to the user. */
  boolean remove(String conversation, String user) {
    return client.meta().delete(ImStores.member(conversation, user));
  }

  /** As {@link #end}, if he would see what is still to come. */
  void endIfOpen(String conversation, String user, long through) {
    client
        .meta()
        .get(ImStores.membership(user, conversation))
        .map(meta -> Memberships.membershipOf(meta.fields()).ranges().getLast())
        .filter(range -> range.through() == Long.MAX_VALUE)
        .ifPresent(range -> end(conversation, user, Math.max(range.after(), through)));
  }

  /** The user sees nothing beyond this id. */
  void end(String conversation, String user, long through) {
    client
        .meta()
        .update(
            ImStores.membership(user, conversation),
            MetaUpdate.builder().set(Memberships.THROUGH, through).build());
  }
}
