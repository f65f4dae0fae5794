package io.tideline.client;

import java.time.Instant;
import java.util.Map;

/** What a {@link Tail} tells. */
public sealed interface TailEvent {

  /**
   * New entries of one timeline, right after those told before. An edit of an earlier entry comes
   * as a {@link EntryKind#CHANGE} entry that names it.
   *
   * <p>It has no entries if it only tells of a removal. Forget the entries below the coverage's
   * first retained id, and all of them if the coverage is rewound or has another epoch.
   *
   * @param result entries in the order of their ids, and what they cover. Status TRIMMED means that
   *     entries before the first one have expired or were trimmed, and are gone for good. Status
   *     ERROR, with an error and no entries, means that the timeline is damaged: the tail goes on
   *     with the others, and with this one once it is repaired
   */
  record Entries(SyncResult result) implements TailEvent {}

  /**
   * Nothing else is new. The first one tells that history is over. Of timelines with status ERROR
   * nothing is known at the moment: they come by themselves when their partition is back.
   *
   * @param serverTime the node's clock
   * @param coverages of each timeline: its last id, and where this tail stands
   */
  record Heartbeat(Instant serverTime, Map<TimelineKey, Coverage> coverages) implements TailEvent {

    public Heartbeat {
      coverages = Map.copyOf(coverages);
    }
  }
}
