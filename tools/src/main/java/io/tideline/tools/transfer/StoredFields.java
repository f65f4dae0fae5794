package io.tideline.tools.transfer;

import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.Projection;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.formats.Fields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Adds the {@link MessengerFields} that stored messages of the input lack: those of a plain import
 * or of release 0.5, and threads that span two runs. It writes nothing where they are right.
 *
 * <p>Lifetime: one conversation, which it reads twice, so that it need remember only the roots.
 */
final class StoredFields {
  private static final int PAGE_ENTRIES = 1_000;
  private static final int UPDATES_AT_ONCE = 32;

  private final TidelineClient client;
  private final TimelineKey timeline;
  private final InputConversations.Conversation input;

  /** By source id, which two sources may both have used. */
  private final Map<String, TreeSet<Long>> rootIds = new HashMap<>();

  /** By the root's sequence id. Live replies count too. */
  private final Map<Long, Long> replies = new HashMap<>();

  /** How many edits were written, and how many the cluster refused. */
  record Counts(long written, long refused) {}

  private record Edit(long sequenceId, EntryUpdate update) {}

  StoredFields(TidelineClient client, TimelineKey timeline, InputConversations.Conversation input) {
    this.client = client;
    this.timeline = timeline;
    this.input = input;
  }

  Counts complete() {
    List<Entry> roots = input.threads().isEmpty() ? List.of() : readRoots();
    Counts fields = write(scan(Projection.all()).flatMap(entry -> fieldsOf(entry).stream()));
    Counts counters = write(roots.stream().flatMap(root -> countOf(root).stream()));
    return new Counts(fields.written + counters.written, fields.refused + counters.refused);
  }

  private List<Entry> readRoots() {
    List<Entry> roots = new ArrayList<>();
    scan(Projection.of(Fields.SOURCE_ID, MessengerFields.REPLIES))
        .forEach(
            entry ->
                MessengerFields.sourceId(entry.message())
                    .filter(input.threads()::contains)
                    .ifPresent(
                        id -> {
                          rootIds.computeIfAbsent(id, _ -> new TreeSet<>()).add(entry.sequenceId());
                          roots.add(entry);
                        }));
    return roots;
  }

  private Stream<Entry> scan(Projection projection) {
    ScanSpec all =
        ScanSpec.builder(timeline)
            .messagesOnly()
            .pageSize(PAGE_ENTRIES)
            .projection(projection)
            .build();
    return StreamSupport.stream(client.scan(all).spliterator(), false);
  }

  /** Also counts the entry as a reply. */
  private Optional<Edit> fieldsOf(Entry entry) {
    Message message = entry.message();
    Optional<String> source = MessengerFields.sourceThread(message);
    boolean holdsSourceId =
        source.isPresent() && message.get(MessengerFields.SOURCE_THREAD) == null;
    boolean isLinked = false;
    if (!holdsSourceId && message.get(Fields.THREAD) instanceof Value.Int64 root) {
      replies.merge(root.value(), 1L, Long::sum);
      isLinked = true;
    }
    if (entry.recalled() || !input.has(message)) {
      return Optional.empty();
    }
    Optional<Long> root = isLinked ? Optional.empty() : source.flatMap(id -> rootOf(entry, id));
    if (!holdsSourceId && root.isEmpty()) {
      return Optional.empty();
    }
    EntryUpdate.Builder update = EntryUpdate.builder().expectedRevision(entry.revision());
    if (holdsSourceId) {
      update.set(MessengerFields.SOURCE_THREAD, source.orElseThrow());
    }
    if (root.isPresent()) {
      update.set(Fields.THREAD, root.get().longValue());
      replies.merge(root.get(), 1L, Long::sum);
    } else if (holdsSourceId) {
      update.remove(Fields.THREAD);
    }
    return Optional.of(new Edit(entry.sequenceId(), update.build()));
  }

  private Optional<Long> rootOf(Entry reply, String sourceId) {
    TreeSet<Long> ids = rootIds.getOrDefault(sourceId, new TreeSet<>());
    return Optional.ofNullable(ids.lower(reply.sequenceId()))
        .or(() -> Optional.ofNullable(ids.higher(reply.sequenceId())));
  }

  /** An increment, unlike a new value, does not withhold the root from former members. */
  private Optional<Edit> countOf(Entry root) {
    String field = MessengerFields.REPLIES;
    long counted = replies.getOrDefault(root.sequenceId(), 0L);
    Value stored = root.message().get(field);
    long missing =
        switch (stored) {
          case null -> counted;
          case Value.Int64 number -> counted - number.value();
          default -> 0; // A table's own column.
        };
    if (missing == 0 || root.recalled()) {
      return Optional.empty();
    }
    Filter isUnchanged =
        stored == null ? Filter.not(Filter.exists(field)) : Filter.equal(field, counted - missing);
    return Optional.of(
        new Edit(
            root.sequenceId(),
            EntryUpdate.builder().increment(field, missing).onlyIf(isUnchanged).build()));
  }

  private Counts write(Stream<Edit> edits) {
    Map<Boolean, Long> byOutcome =
        edits
            .gather(Gatherers.mapConcurrent(UPDATES_AT_ONCE, this::tryWrite))
            .collect(Collectors.partitioningBy(isDone -> isDone, Collectors.counting()));
    return new Counts(byOutcome.getOrDefault(true, 0L), byOutcome.getOrDefault(false, 0L));
  }

  private boolean tryWrite(Edit edit) {
    try {
      client.update(timeline, edit.sequenceId, edit.update);
      return true;
    } catch (TidelineException refused) {
      return switch (refused.code()) {
        case CONDITION_FAILED, ENTRY_NOT_FOUND, TOO_LARGE -> false;
        default -> throw refused;
      };
    }
  }
}
