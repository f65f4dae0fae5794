package io.tideline.server.command.changes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The named consumers of a store: one record each in its first partition. An empty record without a
 * name says that one was deleted, for an erasure must reach its old bytes too.
 */
public final class ConsumerRecords {

  /** Of one store: an erasure writes them all in one batch. */
  public static final int CONSUMERS_MAX = 32;

  private static final byte[] PREFIX = TaggedKeys.consumer("");

  private ConsumerRecords() {}

  public static Optional<ConsumerState> read(ReadView view, String name) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.TAGGED, TaggedKeys.consumer(name));
    return stored.isPresent()
        ? Optional.of(ConsumerState.parseFrom(stored.get()))
        : Optional.empty();
  }

  /** In ascending order. */
  public static List<String> names(ReadView view) throws IOException {
    List<String> names = new ArrayList<>();
    try (RecordCursor records = all(view)) {
      while (records.next()) {
        byte[] key = records.key();
        if (isOfAConsumer(key)) {
          names.add(nameIn(key));
        }
      }
    }
    return names;
  }

  /** Whether the partition has, or once had, a consumer. */
  public static boolean everExisted(ReadView view) throws IOException {
    try (RecordCursor records = all(view)) {
      return records.next();
    }
  }

  /**
   * Applies a write, and returns whether its condition has held.
   *
   * @param version above that of every earlier write
   * @param checksRoom whether a new consumer must fit. Calls check that too, but concurrent ones
   *     all see the same free place.
   */
  public static boolean apply(
      ReadView view, WriteBatch out, ConsumerWrite write, long version, boolean checksRoom)
      throws IOException {
    if (write.getErasedCount() > 0) {
      erase(view, out, new ConsumerErasure(write.getErasedList()), version);
      return true;
    }
    byte[] key = TaggedKeys.consumer(write.getName());
    long present = read(view, write.getName()).map(ConsumerState::getVersion).orElse(0L);
    if (present != write.getExpectedVersion() || isWritten(out, key)) {
      return false;
    }
    if (checksRoom && present == 0 && write.hasState() && count(view, out) >= CONSUMERS_MAX) {
      return false;
    }
    if (write.hasState()) {
      put(out, key, write.getState(), version);
    } else {
      out.deleteRecord(RecordTables.TAGGED, key);
      noteDeletion(out);
    }
    return true;
  }

  /** Earlier versions of the records have identifiers too, so all are erased and written anew. */
  private static void erase(ReadView view, WriteBatch out, ConsumerErasure erasure, long version)
      throws IOException {
    out.erase(PREFIX);
    noteDeletion(out);
    for (String name : names(view)) {
      put(out, TaggedKeys.consumer(name), erasure.applyTo(read(view, name).orElseThrow()), version);
    }
  }

  /** The consumers, with those that earlier commands of the same log entry have written. */
  private static int count(ReadView view, WriteBatch out) throws IOException {
    Set<String> names = new HashSet<>(names(view));
    for (int i = 0; i < out.size(); i++) {
      if (out.tag(i) == RecordTables.TAGGED && isOfAConsumer(out.key(i))) {
        names.add(nameIn(out.key(i)));
      }
    }
    return names.size();
  }

  private static boolean isOfAConsumer(byte[] key) {
    return key.length > PREFIX.length
        && Arrays.equals(key, 0, PREFIX.length, PREFIX, 0, PREFIX.length);
  }

  private static String nameIn(byte[] key) {
    return new String(key, PREFIX.length, key.length - PREFIX.length, UTF_8);
  }

  /** By an earlier command of the same log entry, whose version nobody can expect yet. */
  private static boolean isWritten(WriteBatch out, byte[] key) {
    return IntStream.range(0, out.size())
        .anyMatch(i -> out.tag(i) == RecordTables.TAGGED && Arrays.equals(out.key(i), key));
  }

  private static void noteDeletion(WriteBatch out) {
    out.putRecord(RecordTables.TAGGED, PREFIX, new byte[0], WriteBatch.NEVER);
  }

  private static void put(WriteBatch out, byte[] key, ConsumerState state, long version) {
    byte[] value = ProtoFormat.encode(state.toBuilder().setVersion(version).build());
    out.putRecord(RecordTables.TAGGED, key, value, WriteBatch.NEVER);
  }

  private static RecordCursor all(ReadView view) throws IOException {
    return view.records(RecordTables.TAGGED, PREFIX, TaggedKeys.consumersEnd());
  }
}
