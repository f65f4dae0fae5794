package io.tideline.server.fields;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryOrBuilder;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReactionCount;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Keeps {@code Entry.reactions}. Its limits are part of the log's format. */
public final class ReactionCounts {
  /** With the other two limits, an entry's counts have at most 72 KiB. */
  public static final int KINDS_MAX = 64;

  /** The clients' other form of a reaction is a set of users, in a field whose name begins so. */
  public static final String SET_PREFIX = "reaction:";

  private static final int LATEST_MAX = 3;
  private static final int LATEST_USER_BYTES_MAX = 256;

  private static final Comparator<ReactionCount> BY_KIND =
      Comparator.comparing(
          ReactionCount::getKindBytes, ByteString.unsignedLexicographicalComparator());

  /** Of one millisecond by user, so that a load gives the order of its source. */
  private static final Comparator<Reaction> NEWEST_FIRST =
      Comparator.comparingLong(Reaction::getTimeMs)
          .reversed()
          .thenComparing(
              one -> one.getUser().toByteString(), ByteString.unsignedLexicographicalComparator());

  private ReactionCounts() {}

  /** With the count 0 if the entry has none. */
  public static ReactionCount of(EntryOrBuilder entry, String kind) {
    return entry.getReactionsList().stream()
        .filter(count -> count.getKind().equals(kind))
        .findFirst()
        .orElseGet(() -> ReactionCount.newBuilder().setKind(kind).build());
  }

  public static boolean hasRoomFor(EntryOrBuilder entry, String kind) {
    return entry.getReactionsCount() < KINDS_MAX || of(entry, kind).getCount() > 0;
  }

  /** Counts a reaction that the user did not have. */
  public static void add(Entry.Builder entry, Reaction added) {
    ReactionCount before = of(entry, added.getKind());
    List<Reaction> latest = new ArrayList<>(before.getLatestList());
    IdentifierValue user = added.getUser();
    if (user.getStringValueBytes().size() + user.getBytesValue().size() <= LATEST_USER_BYTES_MAX) {
      latest.add(added.toBuilder().clearSequenceId().clearKind().build());
    }

    replace(entry, before, 1, latest.stream().sorted(NEWEST_FIRST).limit(LATEST_MAX).toList());
  }

  /** Uncounts a reaction that the user had. */
  public static void remove(Entry.Builder entry, Reaction removed) {
    ReactionCount before = of(entry, removed.getKind());
    replace(
        entry,
        before,
        -1,
        before.getLatestList().stream()
            .filter(one -> !one.getUser().equals(removed.getUser()))
            .toList());
  }

  private static void replace(
      Entry.Builder entry, ReactionCount before, int more, List<Reaction> latest) {
    List<ReactionCount> counts = new ArrayList<>(entry.getReactionsList());
    counts.remove(before);
    if (before.getCount() + more > 0) {
      counts.add(
          before.toBuilder()
              .setCount(before.getCount() + more)
              .clearLatest()
              .addAllLatest(latest)
              .build());
    }

    counts.sort(BY_KIND);
    entry.clearReactions().addAllReactions(counts);
  }

  public static boolean names(ReactionCount count, IdentifierValue user) {
    return count.getLatestList().stream().anyMatch(one -> one.getUser().equals(user));
  }

  /** Whether only the records can tell if a user has this reaction. */
  public static boolean needsLookUp(ReactionCount count, IdentifierValue user) {
    return count.getCount() > count.getLatestCount() && !names(count, user);
  }

  /** The counts, each with {@code mine} set. */
  public static List<ReactionCount> withOwn(
      List<ReactionCount> counts, Collection<String> ownKinds) {
    return counts.stream()
        .map(count -> count.toBuilder().setMine(ownKinds.contains(count.getKind())).build())
        .toList();
  }
}
