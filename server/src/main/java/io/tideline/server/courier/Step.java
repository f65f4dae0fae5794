package io.tideline.server.courier;

import io.tideline.lsm.ReadView;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** One step of the courier: its time, its views, and the conversations that it has changed. */
final class Step implements AutoCloseable {
  final Cluster cluster;
  final Mailbox mailbox;
  final Lanes lanes;
  final Rosters rosters;
  final Residents residents;

  /** By the monotonic clock. */
  final long nowMillis;

  /** As {@link Cluster#timeMillis}. */
  final long timeMillis;

  /** Whether it ends a window, so that other nodes write to the same partitions now. */
  boolean endsWindow;

  private final Map<Source, ReadView> views = new HashMap<>();
  private final Set<Conversation> changed = new LinkedHashSet<>();

  Step(Cluster cluster, Mailbox mailbox, Lanes lanes, Residents residents, long nowMillis) {
    this.cluster = cluster;
    this.mailbox = mailbox;
    this.lanes = lanes;
    this.rosters = residents.rosters;
    this.residents = residents;
    this.nowMillis = nowMillis;
    this.timeMillis = cluster.timeMillis();
  }

  /** It needs no read index: what is applied is committed. */
  ReadView view(Source source) throws IOException {
    ReadView view = views.get(source);
    if (view == null) {
      view = cluster.view(source.partitionId);
      views.put(source, view);
    }
    return view;
  }

  /** Has the next view show all that is applied by now. */
  void renewView(Source source) {
    ReadView old = views.remove(source);
    if (old != null) {
      old.close();
    }
  }

  /** Entries from before this time have outlived a TTL. 0 stands for no TTL. */
  long expiredBefore(long ttlMillis) {
    return ttlMillis > 0 ? timeMillis - ttlMillis : Long.MIN_VALUE;
  }

  void changed(Conversation conversation) {
    changed.add(conversation);
  }

  void reviewChanged() {
    for (Conversation conversation : changed) {
      if (!conversation.isEvicted) {
        conversation.review(this);
      }
    }
    changed.clear();
  }

  @Override
  public void close() {
    views.values().forEach(ReadView::close);
  }
}
