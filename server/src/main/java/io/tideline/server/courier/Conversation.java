package io.tideline.server.courier;

import com.google.common.collect.Sets;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.server.command.delivery.ConversationRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A conversation in memory, with a leg for each lane in which it has users.
 *
 * <p>Invariant: the legs were found in a view with the members of {@link #due}. So the least
 * progress of any leg may be settled.
 */
final class Conversation {
  // Reactions alone go out at intervals that keep a storm to about a hundred inbox entries a
  // second.
  private static final long REACTION_MILLIS_MIN = 1_000;
  private static final long REACTION_MILLIS_MAX = 10_000;
  private static final long REACTION_MILLIS_PER_MEMBER = 10;

  private static final Stretch.Limits TO_FIRST_MESSAGE = new Stretch.Limits(1, 1, Long.MAX_VALUE);

  /** What other threads may see of it. */
  record Status(Progress progress, long waitingSinceMillis) {}

  final Source source;
  final ByteString name;
  final byte[] key;
  final Writes writes;

  /** Membership legs first. */
  final List<Leg> legs = new ArrayList<>(2);

  final List<Waiter> waiters = new ArrayList<>(0);

  private Due due;
  private volatile Status status;

  /** How far all membership records are written. */
  private Progress recorded = Progress.NONE;

  private long nextReactionsMillis = Long.MIN_VALUE;

  /** The entries after those of {@link #due}, through this id, are reactions that wait. */
  private long heldThrough;

  /** Members who were erased, and are about to leave the roster. */
  private Set<NamedMember> erased = Set.of();

  boolean isEvicted;

  Conversation(Source source, ByteString name, Due due, Step step) throws IOException {
    this.source = source;
    this.name = name;
    this.key = name.toByteArray();
    this.writes = new Writes(source.route, name);
    this.due = due;
    this.status = new Status(Progress.NONE, step.nowMillis);
    findLegs(step);
  }

  /** What the legs work towards. */
  Due due() {
    return due;
  }

  /** Any thread. */
  Status status() {
    return status;
  }

  /**
   * Takes a newer state, unless only reactions are new and have to wait. Returns whether it has.
   */
  boolean advanceTo(Due next, Step step) throws IOException {
    boolean hasOnlyEntries = due.goal().covers(next.goal().withDelivered(0));
    if (hasOnlyEntries && next.lastId() > due.lastId()) {
      if (due.lastId() >= due.largeAfter()) {
        skipIfNothingToSend(next, step);
      } else if (holdsReactions(step)
          && waiters.isEmpty()
          && !source.route.isUrgent(next.entries())
          && leavesCopiesAlone(next, Math.max(heldThrough, due.lastId()), step)) {
        heldThrough = next.lastId();
        return false;
      }
    }
    for (Leg leg : legs) {
      if (leg.done.covers(due.goal())) {
        leg.waitingSinceMillis = step.nowMillis;
      }
    }
    legs.removeIf(leg -> leg instanceof MembershipLeg && !leg.isBusy && !leg.isReady());
    boolean keepsLegs = due.goal().covers(next.goal().withDelivered(0).withoutNotices());
    due = next;
    if (!keepsLegs) {
      findLegs(step);
    }
    return true;
  }

  private void skipIfNothingToSend(Due next, Step step) throws IOException {
    if (leavesCopiesAlone(next, due.lastId(), step)) {
      for (Leg leg : legs) {
        if (leg instanceof InboxLeg inbox) {
          inbox.skip(due.lastId(), next.lastId());
        }
      }
    }
  }

  private boolean leavesCopiesAlone(Due next, long after, Step step) throws IOException {
    Stretch stretch = Stretch.read(step.view(source), key, next, after, TO_FIRST_MESSAGE);
    return stretch.through() == next.lastId() && stretch.leavesCopiesAlone();
  }

  /** Takes erased users off the roster. */
  void forget(List<NamedMember> members) {
    erased = Sets.union(erased, Set.copyOf(members)).immutableCopy();
    source.settlements.forget(name, members);
  }

  /**
   * The commands that tell members how it stands.
   *
   * @param members as the step's view has them
   * @param areForCursors whether only their moved cursors demand it
   */
  List<DeliveryWrite> notices(List<NamedMember> members, boolean areForCursors, Step step)
      throws IOException {
    return writes.notices(
        step.view(source),
        erased.isEmpty() ? members : members.stream().filter(it -> !erased.contains(it)).toList(),
        areForCursors,
        step.timeMillis);
  }

  /** Which records hold the members with an id above this one. */
  MemberPage.Of membersAfter(long id, Step step) throws IOException {
    if (!due.state().hasActive() || due.state().getActive().hasNextUser()) {
      return MemberPage.Of.ALL;
    }
    return ConversationRecords.state(step.view(source), key)
            .filter(now -> now.hasActive() && now.getActive().getLeftThrough() <= id)
            .isPresent()
        ? MemberPage.Of.ACTIVE
        : MemberPage.Of.ALL;
  }

  void sentReactions(Step step) {
    nextReactionsMillis =
        step.nowMillis
            + Math.clamp(
                REACTION_MILLIS_PER_MEMBER * due.state().getMemberCount(),
                REACTION_MILLIS_MIN,
                REACTION_MILLIS_MAX);
  }

  boolean holdsReactions(Step step) {
    return step.nowMillis < nextReactionsMillis;
  }

  private void findLegs(Step step) throws IOException {
    Map<Lane, Leg> known = new HashMap<>();
    legs.forEach(leg -> known.put(leg.lane, leg));
    if (due.goal().recheckVersion() != 0) {
      findMembershipLegs(MemberPage.Of.ALL, known.keySet(), step);
    } else if (due.work().getHasUnpublished()) {
      findMembershipLegs(MemberPage.Of.UNPUBLISHED, known.keySet(), step);
    }
    findInboxLegs(known, step);
  }

  /** One seek for each lane, however many members there are. */
  private void findMembershipLegs(MemberPage.Of changed, Set<Lane> known, Step step)
      throws IOException {
    ReadView view = step.view(source);
    StoreDescriptor memberships = source.route.membershipStore();
    byte[] user = MemberPage.first(view, changed, key, UserRange.ALL.start());
    while (user != null) {
      PartitionDescriptor partition = memberships.partitionOf(Bytes.concat(user, key));
      UserRange users = UserRange.ofMemberships(partition, key);
      Lane lane = step.lanes.of(memberships, partition);
      if (!known.contains(lane)) {
        legs.addFirst(new MembershipLeg(this, lane, users, recorded));
        legs.getFirst().waitingSinceMillis = step.nowMillis;
      }
      user = firstAfter(view, changed, users);
    }
  }

  /** Likewise, but a single read gives a small conversation all its legs and their members. */
  private void findInboxLegs(Map<Lane, Leg> known, Step step) throws IOException {
    ReadView view = step.view(source);
    MemberPage first = step.residents.smallRosters.firstPage(view, this);
    Map<Leg, List<NamedMember>> members = new LinkedHashMap<>();
    for (NamedMember member : first.members()) {
      members
          .computeIfAbsent(
              inboxLeg(member.getUser().toByteArray(), known, step), _ -> new ArrayList<>(1))
          .add(member);
    }
    if (first.rest() == null) {
      members.forEach(
          (leg, all) ->
              step.rosters.keep(
                  leg,
                  MemberPage.Of.ALL,
                  new MemberPage(all, null),
                  due.state().getMembersVersion()));
      return;
    }
    byte[] user = first.rest().start();
    while (user != null) {
      user = firstAfter(view, MemberPage.Of.ALL, inboxLeg(user, known, step).users);
    }
  }

  private Leg inboxLeg(byte[] user, Map<Lane, Leg> known, Step step) {
    StoreDescriptor inboxes = source.route.inboxStore();
    PartitionDescriptor partition = inboxes.partitionOf(user);
    return known.computeIfAbsent(
        step.lanes.of(inboxes, partition),
        lane -> {
          Leg leg =
              new InboxLeg(
                  this, lane, UserRange.ofInboxes(partition), due.work().getDeliveredThrough());
          leg.waitingSinceMillis = step.nowMillis;
          legs.add(leg);
          return leg;
        });
  }

  private byte @Nullable [] firstAfter(ReadView view, MemberPage.Of which, UserRange users)
      throws IOException {
    return users.end().length == 0 ? null : MemberPage.first(view, which, key, users.end());
  }

  /**
   * The newest state in which these users have their membership records; null for none. Inboxes get
   * no more than that, because a device that falls back finds its conversations by those records.
   */
  @Nullable Due publishedFor(UserRange users) {
    Due oldest = due;
    for (int i = 0; i < legs.size() && legs.get(i) instanceof MembershipLeg leg; i++) {
      if (leg.users.overlaps(users)) {
        Due published = leg.published();
        if (published == null) {
          return null;
        }
        if (published.lastId() < oldest.lastId()
            || published.goal().membersVersion() < oldest.goal().membersVersion()) {
          oldest = published;
        }
      }
    }
    return oldest;
  }

  /** After any change: queues the legs that have work, answers waiters, and offers a settlement. */
  void review(Step step) {
    Progress all = due.goal();
    recorded = all;
    long since = Long.MAX_VALUE;
    boolean isMembershipDown = false;
    for (int i = 0; i < legs.size(); i++) {
      Leg leg = legs.get(i);
      if (leg instanceof InboxLeg inbox) {
        inbox.arrangeForerunner(isMembershipDown, step);
      } else {
        isMembershipDown |= leg.lane.isDown(step.nowMillis);
      }
      if (!leg.done.covers(due.goal())) {
        all = all.min(leg.done);
        recorded = leg instanceof MembershipLeg ? all : recorded;
        since = Math.min(since, leg.waitingSinceMillis);
      }
      if (!leg.isBusy && leg.isReady()) {
        step.lanes.enqueue(leg, step);
      }
    }
    boolean hasAdvanced = !status.progress.covers(all);
    status = new Status(all, since);
    for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
      Waiter waiter = each.next();
      if ((waiter.isForMembers() ? recorded : all).covers(waiter.wanted().min(due.goal()))) {
        waiter.done().complete(true);
      }
      if (waiter.done().isDone()) {
        each.remove();
      }
    }
    if (hasAdvanced || isDelivered()) {
      source.settlements.settle(name, all, isUrgent(all));
    }
  }

  /** Whether a settlement would spare senders a refusal. */
  private boolean isUrgent(Progress progress) {
    return source.route.isUrgent(due.entries())
        && progress.delivered() > due.work().getDeliveredThrough();
  }

  boolean isDelivered() {
    return status.progress.covers(due.goal());
  }

  /** Whether it is idle, or waits only for lanes that are down. */
  boolean mayBeEvicted(Step step) {
    for (Leg leg : legs) {
      if (leg.isBusy ? !leg.lane.isDown(step.nowMillis) : leg.isReady()) {
        return false;
      }
    }
    return true;
  }
}
