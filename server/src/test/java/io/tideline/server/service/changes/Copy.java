package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_APPENDED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_CURSOR;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_CURSOR_DELETED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_DELETED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_ERASED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_GONE;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_META;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_TIMELINE_DELETED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_TRIMMED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_UNSPECIFIED;
import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_UPDATED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErasedTimelines;
import io.tideline.proto.v1.ExpiredEntries;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/** What an application makes of events. It checks that entries first come in order. */
final class Copy {

  /**
   * @param id of an entry, else 0
   */
  record Key(TimelineId timeline, String what, long id) {}

  static final String ENTRY = "entry";
  static final String META = "meta";

  /** Entries, meta and the positions of cursors. */
  final Map<Key, Object> content = new HashMap<>();

  private final Map<TimelineId, TreeSet<Long>> appended = new HashMap<>();

  void apply(ChangeEvent event) {
    TimelineId timeline = event.getTimeline();
    long id = event.getSequenceId();
    Key entry = new Key(timeline, ENTRY, id);
    Key cursor = new Key(timeline, event.getReader(), 0);
    switch (event.getKind()) {
      case CHANGE_EVENT_KIND_APPENDED -> {
        TreeSet<Long> ids = appended.computeIfAbsent(timeline, _ -> new TreeSet<>());
        if (ids.add(id)) {
          assertThat(ids.last()).as("the newest of %s", timeline).isEqualTo(id);
        }
        content.put(entry, event.getEntry());
      }
      case CHANGE_EVENT_KIND_UPDATED -> content.put(entry, event.getEntry());
      case CHANGE_EVENT_KIND_DELETED, CHANGE_EVENT_KIND_GONE -> content.remove(entry);
      case CHANGE_EVENT_KIND_TRIMMED ->
          content
              .keySet()
              .removeIf(
                  key -> key.timeline.equals(timeline) && key.what.equals(ENTRY) && key.id <= id);
      case CHANGE_EVENT_KIND_TIMELINE_DELETED ->
          content.keySet().removeIf(key -> key.timeline.equals(timeline) && key.id <= id);
      case CHANGE_EVENT_KIND_META ->
          content.compute(
              new Key(timeline, META, 0), (_, _) -> event.hasMeta() ? event.getMeta() : null);
      case CHANGE_EVENT_KIND_CURSOR -> content.put(cursor, id);
      case CHANGE_EVENT_KIND_CURSOR_DELETED -> content.remove(cursor);
      case CHANGE_EVENT_KIND_ERASED ->
          content.keySet().removeIf(key -> isErased(key.timeline, event.getErased()));
      case CHANGE_EVENT_KIND_EXPIRED ->
          content
              .entrySet()
              .removeIf(
                  held ->
                      held.getValue() instanceof Entry kept
                          && isExpired(held.getKey().timeline, kept, event.getExpired()));
      case CHANGE_EVENT_KIND_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError(event);
    }
  }

  private static boolean isErased(TimelineId timeline, ErasedTimelines erased) {
    byte[] key = IdentifierCodec.encode(timeline.getFieldsList());
    ChangeRange.Builder range =
        ChangeRange.newBuilder().setStart(erased.getStart()).setEnd(erased.getEnd());
    return Ranges.contains(range, ByteString.copyFrom(key))
        && ErasureHash.of(erased.getSalt(), key).equals(erased.getHash());
  }

  private static boolean isExpired(TimelineId timeline, Entry entry, ExpiredEntries expired) {
    ByteString key = ByteString.copyFrom(IdentifierCodec.encode(timeline.getFieldsList()));
    ChangeRange.Builder range =
        ChangeRange.newBuilder().setStart(expired.getStart()).setEnd(expired.getEnd());
    return Ranges.contains(range, key) && entry.getAppendTimeMs() < expired.getBeforeTimeMs();
  }
}
