package io.tideline.server.command.delivery;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.fields.ReactionCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The {@link ReactionRecords} of one conversation, with what a log entry has written so far.
 *
 * <p>A message names its latest three reactions of a kind. One that newer ones push out gets a
 * <i>rank</i>: a second record, sorted by time. So when a named one is taken back, its successor is
 * the first rank, however many there are. Of Ana, Bob, Cy, Dora and Eve, who react in that order,
 * Bob and Ana have ranks. If Eve takes hers back, Bob is named again, and keeps his rank.
 *
 * <p>What was pushed out before cluster version 0.8 has no rank. It is older than all that have
 * one, and is found by reading all records of its kind once the ranks are used up.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
public final class PendingReactions {
  private final ReadView view;
  private final WriteBatch out;
  private final byte[] conversation;

  /** The values by place; empty if this log entry has deleted the record. */
  private final NavigableMap<ByteString, Optional<byte[]>> written =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  PendingReactions(ReadView view, WriteBatch out, byte[] conversation) {
    this.view = view;
    this.out = out;
    this.conversation = conversation;
  }

  boolean has(Reaction reaction) throws IOException {
    return value(ReactionRecords.placeOf(reaction)).isPresent();
  }

  void put(Reaction reaction) {
    put(ReactionRecords.placeOf(reaction), Longs.toByteArray(reaction.getTimeMs()));
  }

  /** Deletes its record and its rank. The given time does not matter. */
  void delete(Reaction reaction) throws IOException {
    byte[] place = ReactionRecords.placeOf(reaction);
    Optional<byte[]> time = value(place);
    if (time.isPresent()) {
      delete(place);
      byte[] rank = ReactionRecords.rankOf(ReactionRecords.decode(place, time.get()));
      if (value(rank).isPresent()) {
        delete(rank);
      }
    }
  }

  /**
   * Gives a rank to the reaction for which a new one leaves no room among the named.
   *
   * @param before the count without the new one
   */
  public void rankUnnamed(ReactionCount before, Reaction added) {
    ReactionCounts.pushedOut(before, added)
        .ifPresent(unnamed -> put(ReactionRecords.rankOf(unnamed), new byte[0]));
  }

  /**
   * Names further reactions where a count has room for them. It writes nothing.
   *
   * @param changed what the entry has just counted or uncounted, whose record may be outdated
   */
  public void nameLatest(Entry.Builder entry, Reaction changed) throws IOException {
    long id = changed.getSequenceId();
    String kind = changed.getKind();
    if (!ReactionCounts.mayBeNamed(changed) || !ReactionCounts.lacksNames(entry, kind)) {
      return;
    }

    List<Reaction> ranked = new ArrayList<>();
    Predicate<Reaction> isOther = one -> !one.getUser().equals(changed.getUser());
    visit(
        ReactionRecords.firstRank(id, kind),
        ReactionRecords.endOfRanks(id, kind),
        (place, _) -> {
          ranked.add(ReactionRecords.decodeRank(place));
          return ranked.size() <= ReactionCounts.LATEST_MAX; // One may be the changed one.
        });
    ranked.stream().filter(isOther).forEach(one -> ReactionCounts.name(entry, one));

    if (ReactionCounts.lacksNames(entry, kind)) {
      List<Reaction> newest = new ArrayList<>();
      visit(
          ReactionRecords.first(id, kind),
          ReactionRecords.end(id, kind),
          (place, value) -> {
            Reaction one = ReactionRecords.decode(place, value);
            if (isOther.test(one)) {
              ReactionCounts.keepLatest(newest, one);
            }
            return true;
          });
      newest.forEach(one -> ReactionCounts.name(entry, one));
    }
  }

  private interface Visitor {
    /** Returns whether it wants further records. */
    boolean visit(byte[] place, byte[] value) throws IOException;
  }

  /** Visits the records at the places {@code [from, to)}, in order. */
  private void visit(byte[] from, byte[] to, Visitor visitor) throws IOException {
    NavigableMap<ByteString, Optional<byte[]>> own =
        new TreeMap<>(
            written.subMap(ByteString.copyFrom(from), true, ByteString.copyFrom(to), false));
    try (RecordCursor stored = ReactionRecords.scan(view, conversation, from, to)) {
      boolean hasStored = true;
      while (hasStored) {
        hasStored = stored.next();
        ByteString place =
            ByteString.copyFrom(hasStored ? ReactionRecords.place(conversation, stored.key()) : to);
        if (hasStored) {
          own.putIfAbsent(place, Optional.of(stored.value()));
        }
        while (own.floorKey(place) != null) {
          var next = own.pollFirstEntry();
          if (next.getValue().isPresent()
              && !visitor.visit(next.getKey().toByteArray(), next.getValue().get())) {
            return;
          }
        }
      }
    }
  }

  private Optional<byte[]> value(byte[] place) throws IOException {
    Optional<byte[]> own = written.get(ByteString.copyFrom(place));
    return own != null
        ? own
        : view.record(RecordTables.TAGGED, TaggedKeys.reaction(conversation, place));
  }

  private void put(byte[] place, byte[] value) {
    written.put(ByteString.copyFrom(place), Optional.of(value));
    out.putRecord(
        RecordTables.TAGGED, TaggedKeys.reaction(conversation, place), value, WriteBatch.NEVER);
  }

  private void delete(byte[] place) {
    written.put(ByteString.copyFrom(place), Optional.empty());
    out.deleteRecord(RecordTables.TAGGED, TaggedKeys.reaction(conversation, place));
  }
}
