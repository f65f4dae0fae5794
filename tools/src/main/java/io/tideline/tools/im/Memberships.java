package io.tideline.tools.im;

import io.tideline.client.ConversationRange;
import io.tideline.client.Identifier;
import io.tideline.client.Membership;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaListSpec;
import io.tideline.client.ReadConsistency;
import io.tideline.client.TidelineClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The records of {@link ImStores#MEMBERSHIPS}: which ids of its conversations a user may read. */
final class Memberships {

  static final String THROUGH = "through";
  private static final String AFTER = "after";
  private static final String EARLIER = "earlier";

  private static final int PAGE_SIZE = 1_000;

  private final TidelineClient client;

  Memberships(TidelineClient client) {
    // A device that reads a stale list would begin a new conversation too late.
    this.client = client.withReadConsistency(ReadConsistency.LINEARIZABLE);
  }

  /** A user's present and former conversations. */
  Map<Identifier, Membership> of(String user) {
    Map<Identifier, Membership> memberships = new HashMap<>();
    MetaListSpec spec =
        MetaListSpec.of(ImStores.MEMBERSHIPS).withPrefix(user).withPageSize(PAGE_SIZE);
    for (Meta meta : client.meta().list(spec)) {
      memberships.put(
          Identifier.of(ImStores.text(meta.timeline().identifier(), 1)),
          membershipOf(meta.fields()));
    }
    return memberships;
  }

  /** Whether an id of a conversation is one that the user may read. */
  boolean includes(String user, String conversation, long id) {
    return client
        .meta()
        .get(ImStores.membership(user, conversation))
        .filter(meta -> membershipOf(meta.fields()).includes(id))
        .isPresent();
  }

  /** From the fields of {@link ImStores#MEMBERSHIPS}; the earlier ranges like {@code "7-12"}. */
  static Membership membershipOf(Message fields) {
    List<ConversationRange> ranges = new ArrayList<>();
    for (String earlier : fields.getStringList(EARLIER).orElse(List.of())) {
      int dash = earlier.indexOf('-');
      ranges.add(
          new ConversationRange(
              Long.parseLong(earlier.substring(0, dash)),
              Long.parseLong(earlier.substring(dash + 1))));
    }
    ranges.add(
        new ConversationRange(
            fields.getLong(AFTER).orElse(0), fields.getLong(THROUGH).orElse(Long.MAX_VALUE)));
    return new Membership(ranges);
  }

  static Message fieldsOf(Membership membership) {
    List<ConversationRange> earlier = new ArrayList<>(membership.ranges());
    ConversationRange last = earlier.removeLast();
    Message.Builder fields = Message.builder().put(AFTER, last.after());
    if (last.through() != Long.MAX_VALUE) {
      fields.put(THROUGH, last.through());
    }
    if (!earlier.isEmpty()) {
      fields.put(
          EARLIER, earlier.stream().map(range -> range.after() + "-" + range.through()).toList());
    }
    return fields.build();
  }
}
