package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.command.delivery.MemberIds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Works out what each member gets of a {@link Stretch}. Members who get the same share one append.
 *
 * <p>Of the ids (10, 20], Ana has been a member all along, Bob has left at 15, and Cy has joined at
 * 12. That makes the shares (10, 20], (10, 15] and (12, 20]. If 18 recalls 3, or takes anything out
 * of it, Bob gets that too.
 */
final class Turn {
  /**
   * @param previous as {@link InboxAppend#getPrevious}
   * @param removals what a former member gets; empty for a member, who gets all rows
   */
  private record Share(long previous, long after, long through, List<Stretch.Row> removals) {}

  private final Writes writes;
  private final Due due;
  private final Stretch stretch;
  private final Map<Share, List<ByteString>> shares = new LinkedHashMap<>();

  private Turn(Writes writes, Due due, Stretch stretch) {
    this.writes = writes;
    this.due = due;
    this.stretch = stretch;
  }

  /** The commands, in the order in which they must be applied. */
  static List<DeliveryWrite> appends(
      Writes writes, Due due, Stretch stretch, List<NamedMember> members) throws IOException {
    Turn turn = new Turn(writes, due, stretch);
    members.forEach(turn::divide);
    List<Map.Entry<Share, List<ByteString>>> ordered = new ArrayList<>(turn.shares.entrySet());
    ordered.sort(Comparator.comparingLong(it -> it.getKey().after));
    List<DeliveryWrite> commands = new ArrayList<>();
    for (Map.Entry<Share, List<ByteString>> one : ordered) {
      Share share = one.getKey();
      commands.addAll(
          writes.appends(one.getValue(), share.previous, share.through, turn.items(share)));
    }
    return commands;
  }

  private void divide(NamedMember member) {
    MemberState state = member.getState();
    if (stretch.after() >= due.largeAfter() && MemberIds.lastId(state) > due.largeAfter()) {
      return; // The user's devices read the group itself.
    }
    long floor = Math.max(stretch.after(), state.getAdoptedThrough());
    for (int i = 0; i < state.getPeriodsCount(); i++) {
      MemberPeriod period = state.getPeriods(i);
      long after = Math.max(floor, period.getAfter());
      long through = Math.min(stretch.through(), end(period));
      if (after < through) {
        add(member, after, through, List.of());
      }
      if (through < stretch.through() && !stretch.withdrawn().isEmpty()) {
        long rejoined =
            i + 1 < state.getPeriodsCount() ? state.getPeriods(i + 1).getAfter() : Long.MAX_VALUE;
        addRemovals(member, Math.max(floor, through), rejoined);
      }
    }
  }

  private void addRemovals(NamedMember member, long after, long through) {
    List<Stretch.Row> removals = new ArrayList<>();
    for (Stretch.Row row : rows(after, through)) {
      if (row instanceof Stretch.Change change
          && (change.removes() || stretch.withdrawn().containsKey(change.target()))
          && MemberIds.mayHave(member.getState(), change.target())) {
        removals.add(row);
      }
    }
    if (!removals.isEmpty()) {
      add(member, after, removals.getLast().id(), removals);
    }
  }

  private void add(NamedMember member, long after, long through, List<Stretch.Row> removals) {
    Share share = new Share(MemberIds.lastOwed(member.getState(), after), after, through, removals);
    shares.computeIfAbsent(share, _ -> new ArrayList<>()).add(member.getUser());
  }

  private List<Stretch.Row> rows(long after, long through) {
    return after == stretch.after() && through >= stretch.through()
        ? stretch.rows()
        : stretch.rows().stream().filter(row -> row.id() > after && row.id() <= through).toList();
  }

  /**
   * A run of changes makes one item. So does a run of old messages: at a reference, a device reads
   * all that it lacks up to there.
   */
  private List<InboxItem> items(Share share) throws IOException {
    List<Stretch.Row> rows =
        share.removals.isEmpty() ? rows(share.after, share.through) : share.removals;
    List<InboxItem> items = new ArrayList<>();
    Set<Long> targets = new LinkedHashSet<>();
    Set<Long> removed = new LinkedHashSet<>();
    for (int i = 0; i < rows.size(); i++) {
      Stretch.Row next = i + 1 < rows.size() ? rows.get(i + 1) : null;
      switch (rows.get(i)) {
        case Stretch.Change change -> {
          targets.add(change.target());
          if (change.removes()) {
            removed.add(change.target());
          }
          if (!(next instanceof Stretch.Change)) {
            items.add(
                writes.item(
                    origin(change)
                        .setKind(OriginKind.ORIGIN_KIND_CHANGES)
                        .addAllTargetSequenceIds(targets)
                        .addAllRemovedSequenceIds(removed)));
            targets.clear();
            removed.clear();
          }
        }
        case Stretch.Message message -> {
          if (!(next instanceof Stretch.Message later && later.value() == null)) {
            items.add(item(message));
          }
        }
      }
    }
    return items;
  }

  private InboxItem item(Stretch.Message message) throws IOException {
    byte[] value = message.value();
    if (value == null) {
      return writes.item(origin(message).setKind(OriginKind.ORIGIN_KIND_REFERENCE));
    }
    long ttlMillis = due.state().getTtlMs();
    return writes.copy(
        origin(message).setExpireTimeMs(ttlMillis > 0 ? message.timeMillis() + ttlMillis : 0),
        value);
  }

  private Origin.Builder origin(Stretch.Row row) {
    return writes.origin(row.id(), row.timeMillis());
  }

  private static long end(MemberPeriod period) {
    return period.hasThrough() ? period.getThrough() : Long.MAX_VALUE;
  }
}
