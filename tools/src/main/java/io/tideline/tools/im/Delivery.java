package io.tideline.tools.im;

import io.tideline.client.search.SearchSpec;
import java.util.Collection;
import java.util.List;

/** Who keeps the members of conversations and writes their inboxes. Each call may be repeated. */
sealed interface Delivery permits ClusterDelivery, FanOutDelivery {

  /** Adds the first members, without a message. A late repeat brings back nobody who has left. */
  void addFounders(String conversation, Collection<String> users);

  void join(String conversation, String user);

  void leave(String conversation, String user);

  List<String> members(String conversation);

  boolean isMember(String conversation, String user);

  /** Returns the message's id. */
  long send(String conversation, String sender, String text, String messageKey);

  /** The conversation has got a CHANGE entry with this id. */
  void changed(String conversation, long changeId);

  /** Waits until the inboxes have all that was written. */
  void await(String conversation);

  /** The first hits that the user may read. */
  ImHits search(String user, SearchSpec.Builder spec, int limit);
}
