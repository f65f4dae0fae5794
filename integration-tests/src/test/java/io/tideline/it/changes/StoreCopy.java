package io.tideline.it.changes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangeWorker;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** What an application makes of events. It checks that entries first come in order. Thread-safe. */
final class StoreCopy implements ChangeWorker.Handler {

  private static final class Timeline {
    final TreeSet<Long> appended = new TreeSet<>();
    final TreeMap<Long, Entry> entries = new TreeMap<>();
    final Map<String, Long> cursors = new HashMap<>();
    @Nullable Message meta;
  }

  private final Map<Identifier, Timeline> timelines = new HashMap<>();

  @Override
  public synchronized void handle(ChangePage page) {
    page.events().forEach(this::apply);
  }

  private void apply(ChangeEvent event) {
    Timeline timeline = timeline(event.timeline().orElseThrow());
    long id = event.sequenceId();
    switch (event.kind()) {
      case APPENDED -> {
        if (timeline.appended.add(id)) {
          assertThat(timeline.appended.last()).as("the newest id at %s", event).isEqualTo(id);
        }
        timeline.entries.put(id, event.entry().orElseThrow());
      }
      case UPDATED -> timeline.entries.put(id, event.entry().orElseThrow());
      case DELETED, GONE -> timeline.entries.remove(id);
      case TRIMMED -> timeline.entries.headMap(id, true).clear();
      case TIMELINE_DELETED -> {
        timeline.entries.headMap(id, true).clear();
        timeline.cursors.clear();
        timeline.meta = null;
      }
      case META -> timeline.meta = event.meta().orElse(null);
      case CURSOR -> timeline.cursors.put(event.reader(), id);
      case CURSOR_DELETED -> timeline.cursors.remove(event.reader());
      default -> throw new AssertionError("no write causes " + event);
    }
  }

  synchronized void assertHas(
      TimelineKey key, List<Entry> entries, @Nullable Message meta, Map<String, Long> cursors) {
    Timeline timeline = timeline(key.identifier());
    assertThat(List.copyOf(timeline.entries.values())).as("entries of %s", key).isEqualTo(entries);
    assertThat(timeline.meta).as("meta of %s", key).isEqualTo(meta);
    assertThat(timeline.cursors).as("cursors of %s", key).isEqualTo(cursors);
  }

  private Timeline timeline(Identifier identifier) {
    return timelines.computeIfAbsent(identifier, _ -> new Timeline());
  }
}
