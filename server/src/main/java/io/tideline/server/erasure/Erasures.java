package io.tideline.server.erasure;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Engine;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.ReclaimScope;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.ErasureMarks;
import io.tideline.server.command.TimelineStateMachine;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;

/**
 * Some erasures, arranged to tell whether they cover an identifier. That takes one hash for each of
 * its fields, however many erasures there are. Immutable.
 */
public final class Erasures {

  /** By salt, of which each cluster has one; then by hash, the time of the newest erasure. */
  private final Map<ByteString, Map<ByteString, Long>> times = new HashMap<>();

  private Erasures(Collection<Erasure> erasures) {
    for (Erasure erasure : erasures) {
      Map<ByteString, Long> byHash = times.computeIfAbsent(erasure.getSalt(), _ -> new HashMap<>());
      erasure.getHashesList().forEach(hash -> byHash.merge(hash, erasure.getTimeMs(), Math::max));
    }
  }

  static Erasures of(Collection<Erasure> erasures) {
    return new Erasures(erasures);
  }

  /**
   * Those that a restore must obey: of the store, of its origins and of the name that it gets. What
   * was erased before the store was made concerns a namesake, or was left out by its own restore.
   *
   * @param all of any stores and clusters
   * @param source the store as the backup has it
   */
  public static Erasures of(Collection<Erasure> all, StoreRecord source, String newName) {
    Set<String> names = new HashSet<>(source.getRestore().getRestoredFromList());
    names.add(source.getName());
    names.add(newName);
    return of(
        all.stream()
            .filter(erasure -> erasure.getTimeMs() >= source.getCreateTimeMs())
            .filter(erasure -> !Collections.disjoint(erasure.getStoresList(), names))
            .toList());
  }

  /** When the newest was ordered; 0 for none. */
  long newestMillis() {
    return times.values().stream()
        .flatMap(byHash -> byHash.values().stream())
        .reduce(0L, Math::max);
  }

  /** When just this encoded identifier or prefix was last erased; 0 for never. */
  long millisOf(byte[] key) {
    return times.entrySet().stream()
        .map(salted -> salted.getValue().getOrDefault(ErasureHash.of(salted.getKey(), key), 0L))
        .reduce(0L, Math::max);
  }

  /** The erased prefix of an encoded identifier, which may be all of it; empty if it has none. */
  public Optional<byte[]> prefixOf(byte[] identifier) {
    for (byte[] prefix : IdentifierCodec.prefixes(identifier)) {
      for (Map.Entry<ByteString, Map<ByteString, Long>> salted : times.entrySet()) {
        if (salted.getValue().containsKey(ErasureHash.of(salted.getKey(), prefix))) {
          return Optional.of(prefix);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Erases in a partition's engine what it has not erased yet, at the next log positions. What was
   * written after an erasure stays. On return the files have nothing of it.
   *
   * @param engine which no replica uses
   * @return how many identifiers and prefixes were erased
   */
  public int applyTo(Engine engine) throws IOException, InterruptedException {
    return applyTo(engine, false);
  }

  /**
   * As above.
   *
   * @param withOwnTimes whether each mark gets the time of its own erasure, and not the newest.
   *     That costs a flush for each erasure; delivery needs it to tell who has come back since
   */
  public int applyTo(Engine engine, boolean withOwnTimes) throws IOException, InterruptedException {
    int erased = 0;
    for (Map.Entry<ByteString, Map<ByteString, Long>> salted : times.entrySet()) {
      List<byte[]> due = due(engine, salted.getKey());
      long newest = salted.getValue().values().stream().mapToLong(t -> t).max().orElse(0);
      Map<Long, List<byte[]>> byTime = new TreeMap<>();
      for (byte[] prefix : due) {
        long own = salted.getValue().getOrDefault(ErasureHash.of(salted.getKey(), prefix), newest);
        byTime.computeIfAbsent(withOwnTimes ? own : newest, _ -> new ArrayList<>()).add(prefix);
      }
      for (Map.Entry<Long, List<byte[]>> one : byTime.entrySet()) {
        for (List<byte[]> some : Lists.partition(one.getValue(), Command.Erase.PREFIXES_MAX)) {
          apply(engine, new Command.Erase(one.getKey(), salted.getKey().toByteArray(), some));
        }
      }
      erased += due.size();
    }
    if (!times.isEmpty()) {
      if (hasConsumers(engine)) {
        apply(engine, fromConsumers());
      }
      // Also if none was due: a backup may have been made between an erasure and its clearing.
      var _ = engine.reclaim(ReclaimScope.OUT_OF_BOUNDS);
    }
    return erased;
  }

  /** Every timeline has a head, a meta, or tagged records such as members. */
  private List<byte[]> due(Engine engine, ByteString salt) throws IOException {
    SortedSet<byte[]> due = new TreeSet<>(Arrays::compareUnsigned);
    Map<ByteString, Long> byHash = times.getOrDefault(salt, Map.of());
    try (ReadView view = engine.view();
        TimelineCursor heads = view.timelines(null, null);
        RecordCursor metas = view.records(RecordTables.META, null, null);
        RecordCursor tagged = view.records(RecordTables.TAGGED, TaggedKeys.consumersEnd(), null)) {
      while (heads.next()) {
        addDue(view, heads.key(), salt, byHash, due);
      }
      while (metas.next()) {
        addDue(view, metas.key(), salt, byHash, due);
      }
      byte[] previous = {};
      while (tagged.next()) {
        byte[] timeline = TaggedKeys.timeline(tagged.key());
        if (!Arrays.equals(timeline, previous)) {
          addDue(view, timeline, salt, byHash, due);
          previous = timeline;
        }
      }
    }
    return new ArrayList<>(due);
  }

  private static void addDue(
      ReadView view,
      byte[] timeline,
      ByteString salt,
      Map<ByteString, Long> byHash,
      Set<byte[]> due)
      throws IOException {
    for (byte[] prefix : IdentifierCodec.prefixes(timeline)) {
      ByteString hash = ErasureHash.of(salt, prefix);
      Long timeMillis = byHash.get(hash);
      if (timeMillis != null && !ErasureMarks.isApplied(view, hash, timeMillis)) {
        due.add(prefix);
      }
    }
  }

  /** The command that takes these identifiers out of the positions of a store's consumers. */
  Command fromConsumers() {
    ConsumerWrite.Builder write = ConsumerWrite.newBuilder();
    times.forEach(
        (salt, byHash) ->
            byHash.keySet().forEach(hash -> write.addErasedBuilder().setSalt(salt).setHash(hash)));
    return new Command.WriteConsumer(write.build());
  }

  private static boolean hasConsumers(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      return ConsumerRecords.everExisted(view);
    }
  }

  /** On return, the files have nothing that was replaced or deleted. */
  static void reclaimAll(Engine engine) throws IOException, InterruptedException {
    try {
      var _ = engine.flush().get();
    } catch (ExecutionException e) {
      throw new IOException("a restored partition cannot be flushed: " + e.getCause(), e);
    }
    var _ = engine.reclaim(ReclaimScope.ALL);
  }

  static void apply(Engine engine, Command erase) throws IOException {
    LogPosition last = engine.appliedState().position();
    var _ =
        TimelineStateMachine.open(engine)
            .apply(
                new LogPosition(last.index() + 1, last.term()),
                new CommandBatch(engine.appliedState().timeMillis(), List.of(erase)),
                null);
  }
}
