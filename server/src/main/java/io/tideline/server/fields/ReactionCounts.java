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
import java.util.Optional;

/** Keeps {@code Entry.reactions}. Its limits are part of the log's format. */
public final class ReactionCounts {
  /** With the other two limits, an entry's counts have at most 72 KiB. */
  public static final int KINDS_MAX = 64;

  /** The clients' other form of a reaction is a set of users, in a field whose name begins so. */
  public static final String SET_PREFIX = "reaction:";

  /** How many users a count names. */
  public static final int LATEST_MAX = 3;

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
    keepLatest(latest, added);
    replace(entry, before, 1, latest);
  }

  /** Names a reaction that is counted, if it is among the latest. */
  public static void name(Entry.Builder entry, Reaction counted) {
    ReactionCount before = of(entry, counted.getKind());
    if (!names(before, counted.getUser())) {
      List<Reaction> latest = new ArrayList<>(before.getLatestList());
      keepLatest(latest, counted);
      replace(entry, before, 0, latest);
    }
  }

  /** Adds a reaction to a list of the latest, and drops the oldest if they are too many. */
  public static void keepLatest(List<Reaction> latest, Reaction reaction) {
    if (mayBeNamed(reaction)) {
      latest.add(reaction);
      latest.sort(NEWEST_FIRST);
      latest.subList(Math.min(latest.size(), LATEST_MAX), latest.size()).clear();
    }
  }

  /** The reaction that a count has no room to name once it has a new one, which it may be. */
  public static Optional<Reaction> pushedOut(ReactionCount before, Reaction added) {
    if (!mayBeNamed(added) || before.getLatestCount() < LATEST_MAX) {
      return Optional.empty();
    }
    Reaction oldest = before.getLatestList().getLast();
    return Optional.of(
        NEWEST_FIRST.compare(added, oldest) > 0
            ? added
            : added.toBuilder().setUser(oldest.getUser()).setTimeMs(oldest.getTimeMs()).build());
  }

  /** Long names are left out, so that a message's counts stay small. */
  public static boolean mayBeNamed(Reaction reaction) {
    IdentifierValue user = reaction.getUser();
    return user.getStringValueBytes().size() + user.getBytesValue().size() <= LATEST_USER_BYTES_MAX;
  }

  /** Whether a count has room for names, and reactions that it does not name. */
  public static boolean lacksNames(EntryOrBuilder entry, String kind) {
    ReactionCount count = of(entry, kind);
    return count.getLatestCount() < Math.min(LATEST_MAX, count.getCount());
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
      ReactionCount.Builder count =
          before.toBuilder().setCount(before.getCount() + more).clearLatest();
      latest.forEach(one -> count.addLatest(one.toBuilder().clearSequenceId().clearKind()));
      counts.add(count.build());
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
