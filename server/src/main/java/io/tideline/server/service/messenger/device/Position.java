package io.tideline.server.service.messenger.device;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.internal.v1.Dropped;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.StatePosition;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Where a device stands: in its inbox, and in each conversation.
 *
 * <p>Invariant: the device has every message, and the effect of every change, through its id of a
 * conversation.
 *
 * <p>Threading: confined to one pull.
 */
final class Position {
  /** Their ids take about the megabyte that a reply has beside the largest message. */
  static final int CONVERSATIONS_MAX = 100_000;

  private static final FieldPath PATH = FieldPath.of("position");

  /** An id that the pull has looked up. */
  private static final class Place implements Comparable<Place> {
    static final int ABSENT = -1;

    final long hash;

    /** Among the given ids. */
    final int index;

    long id;
    boolean isMoved;

    Place(long hash, int index, long id) {
      this.hash = hash;
      this.index = index;
      this.id = id;
    }

    @Override
    public int compareTo(Place other) {
      return Long.compare(hash, other.hash);
    }
  }

  /** The numbers of a conversation. */
  private record Places(
      Place messages,
      Place removals,
      Place state,
      Place generation,
      Place seen,
      Place dropped,
      Place hiddenHash,
      Place hiddenAfter,
      Place oldest) {

    List<Place> all() {
      return List.of(
          messages, removals, state, generation, seen, dropped, hiddenHash, hiddenAfter, oldest);
    }
  }

  /** Spares a tail's next read the work for each of its large groups. Immutable. */
  record Parsed(ByteString bytes, DevicePosition fields, SequencedSet<ByteString> followed) {
    Parsed(ByteString bytes, DevicePosition fields) {
      this(bytes, fields, new LinkedHashSet<>(fields.getFollowedList()));
    }
  }

  private final long deliveryId;
  private final DevicePosition given;
  private final DevicePosition.Builder next;
  private final Map<ByteString, Places> places = new HashMap<>();

  /** The ids that replace the given ones. Most pulls move few of many. */
  private final List<Place> moved = new ArrayList<>();

  private @Nullable DeviceState state;
  private @Nullable RemovalState removals;

  /** As given, or as last encoded. */
  private Parsed parsed;

  /** Replaces the set of {@link #parsed} until the next encoding. */
  private @Nullable SequencedSet<ByteString> changedFollowed;

  private Position(long deliveryId, Parsed parsed) {
    this.deliveryId = deliveryId;
    this.parsed = parsed;
    this.given = parsed.fields;
    this.next = given.toBuilder();
  }

  /**
   * @param bytes empty for a new device
   */
  static Position decode(ByteString bytes, StoreDescriptor conversations, byte[] user) {
    Position position = resume(bytes, null, conversations, user);
    if (!isSound(position.given, conversations.schema())) {
      throw damaged(bytes);
    }
    return position;
  }

  /**
   * Of bytes that this node has made, without the checks that cost by their size.
   *
   * @param known is used if it is of these bytes
   */
  static Position resume(
      ByteString bytes, @Nullable Parsed known, StoreDescriptor conversations, byte[] user) {
    List<Long> deliveryIds = DeliveryIds.of(conversations.options());
    if (bytes.isEmpty()) {
      long owner = TaggedKeys.hash(deliveryIds.getFirst(), user).asLong();
      return new Position(
          deliveryIds.getFirst(),
          new Parsed(bytes, DevicePosition.newBuilder().setOwner(owner).build()));
    }
    Parsed given =
        known != null && known.bytes.equals(bytes) ? known : new Parsed(bytes, parse(bytes));
    for (long deliveryId : deliveryIds) {
      if (given.fields.getOwner() == TaggedKeys.hash(deliveryId, user).asLong()) {
        return new Position(deliveryId, given);
      }
    }
    throw invalid(bytes, "belongs to another user or another store");
  }

  private static DevicePosition parse(ByteString bytes) {
    byte[] sealed = bytes.toByteArray();
    int size = sealed.length - Integer.BYTES;
    if (size < 0 || ByteBuffer.wrap(sealed).getInt(size) != checksum(sealed, size)) {
      throw damaged(bytes);
    }
    try {
      return DevicePosition.parser().parseFrom(sealed, 0, size);
    } catch (InvalidProtocolBufferException notAPosition) {
      throw damaged(bytes);
    }
  }

  private static boolean isSound(DevicePosition position, List<IdentifierField> schema) {
    if (position.getConversationsCount() != position.getSequenceIdsCount()) {
      return false;
    }
    for (int i = 0; i < position.getConversationsCount(); i++) {
      if (!isId(position.getSequenceIds(i))
          || (i > 0 && position.getConversations(i - 1) >= position.getConversations(i))) {
        return false;
      }
    }
    return isId(position.getInboxAfter())
        && isId(position.getRemovals().getChangesAfter())
        && position.getRewinds() >= 0
        && isId(position.getState().getBacklogAfter())
        && areConversations(position.getState().getQueueList(), schema)
        && position.getFollowedCount() <= CONVERSATIONS_MAX
        && areConversations(position.getFollowedList(), schema)
        && (position.getFallBackFrom().isEmpty()
            || isConversation(position.getFallBackFrom(), schema));
  }

  private static boolean isId(long id) {
    return id >= 0 && id < Long.MAX_VALUE;
  }

  static boolean areConversations(Iterable<ByteString> keys, List<IdentifierField> schema) {
    for (ByteString key : keys) {
      if (!isConversation(key, schema)) {
        return false;
      }
    }
    return true;
  }

  static boolean isConversation(ByteString key, List<IdentifierField> schema) {
    return conversationOf(key, schema) != null;
  }

  /** An encoded TimelineId; null if the key is no identifier of this schema. */
  static byte @Nullable [] conversationOf(ByteString key, List<IdentifierField> schema) {
    byte[] bytes = key.toByteArray();
    try {
      return IdentifierCodec.isOf(bytes, schema) ? IdentifierCodec.toWire(bytes) : null;
    } catch (IllegalArgumentException noIdentifier) {
      return null;
    }
  }

  static FailureException damaged(ByteString bytes) {
    return invalid(bytes, "is damaged, or no position of a device");
  }

  private static FailureException invalid(ByteString bytes, String why) {
    return Check.refuse(
        ERROR_REASON_INVALID_TOKEN,
        PATH,
        bytes.size() + " bytes",
        "a position of this user and store",
        why + "; give that of this device's last reply, or none to begin again");
  }

  private static int checksum(byte[] bytes, int size) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, size);
    return (int) crc.getValue();
  }

  /** Before the first read of a device that asks for state. */
  DeviceState keepState(OptionalInt recent, @Nullable Filter messageFilter) {
    next.clearRemovals().clearNames();
    state = new DeviceState(next.getState(), recent, messageFilter);
    return state;
  }

  /** Before the first read of any other. A fall-back finds what a former state had put off. */
  void dropState() {
    StatePosition former = next.getState();
    if (former.getBacklogAfter() < former.getBacklogThrough()) {
      passInbox(former.getBacklogAfter());
    }
    if (former.getQueueCount() > 0 || former.getBacklogThrough() != 0) {
      next.clearStores();
    }
    next.clearState();
  }

  /** Whether an earlier pull has had {@link #keepRemovals}. */
  boolean hasRemovals() {
    return given.hasRemovals();
  }

  /** Before the first read of a device without state, from cluster version 0.8. */
  RemovalState keepRemovals(Device device) {
    removals = new RemovalState(device, next.getRemovals(), next.getNames());
    if (!hasRemovals() && given.getConversationsCount() > 0) {
      removals.stored.setIsAdopted(true).setDoubtsUnnamed(true);
    }
    return removals;
  }

  /** Null unless the device asks for it. */
  @Nullable DeviceState state() {
    return state;
  }

  /** A read of a conversation, from where the device stands. */
  MemberRead.Builder read(ByteString conversation, long through) {
    MemberRead.Builder read =
        MemberRead.newBuilder()
            .setConversation(conversation)
            .setAfter(idOf(conversation))
            .setThrough(through)
            .setRemovalsAfter(removalsAfter(conversation))
            .setGeneration(placesOf(conversation).generation().id)
            .setSeenThrough(placesOf(conversation).seen().id)
            .setRewinds(next.getRewinds())
            .setSinceMs(state == null ? next.getSinceMs() : 0);
    if (removals != null) {
      Places all = placesOf(conversation);
      read.setIsAdopted(removals.stored.getIsAdopted())
          .getDroppedBuilder()
          .setThrough(all.dropped().id)
          .setHiddenHash(all.hiddenHash().id)
          .setHiddenAfter(all.hiddenAfter().id);
    }
    return state == null ? read : read.setState(state.read(false, false));
  }

  List<MemberRead> readsToEnd(List<ByteString> conversations) {
    return conversations.stream().map(name -> read(name, Long.MAX_VALUE).build()).toList();
  }

  /** Whether the device has got any event of a conversation since it was last gone. */
  boolean knows(ByteString conversation) {
    return idOf(conversation) > 0 || placesOf(conversation).state().id > 0;
  }

  /**
   * Whether a copy may be sent without a look at its conversation. One that is no newer than a read
   * may be of a message that the read has found removed.
   */
  boolean takesCopy(ByteString conversation, long id) {
    return ((state == null && removals == null) || knows(conversation))
        && id > removalsAfter(conversation)
        && id > placesOf(conversation).seen().id;
  }

  void drop(ByteString conversation, Dropped dropped) {
    Places all = placesOf(conversation);
    keep(all.dropped(), dropped.getThrough());
    keep(all.hiddenHash(), dropped.getHiddenHash());
    keep(all.hiddenAfter(), dropped.getHiddenAfter());
  }

  /** The device has none of the messages that were removed when this page was read. */
  void dropAllOf(ByteString conversation, MemberPage page) {
    drop(conversation, page.getDropped());
    keep(
        placesOf(conversation).oldest(),
        Objects.requireNonNull(removals).noteOldest(page.getOldestTimeMs()));
  }

  /** As {@link RemovalState#noteOldest} has returned it. */
  long oldestMillis(ByteString conversation) {
    return placesOf(conversation).oldest().id;
  }

  /** The given numbers of the conversations that it does not name, and has not looked up. */
  private List<Place> unnamed(Set<ByteString> names) {
    Set<Long> known = new HashSet<>();
    Sets.union(places.keySet(), names).forEach(name -> known.add(groupOf(hashOf(name))));
    List<Place> unnamed = new ArrayList<>();
    for (int i = 0; i < given.getConversationsCount(); i++) {
      if (!known.contains(groupOf(given.getConversations(i)))) {
        unnamed.add(new Place(given.getConversations(i), i, given.getSequenceIds(i)));
      }
    }
    return unnamed;
  }

  /** The same for all places of a conversation. */
  private static long groupOf(long hash) {
    return (hash < 0 ? ~hash : hash) >>> 3;
  }

  /** Whether it has a conversation beside these. */
  boolean hasOthersThan(Set<ByteString> names) {
    return !unnamed(names).isEmpty();
  }

  void forgetOthersThan(Set<ByteString> names) {
    unnamed(names).forEach(place -> move(place, 0));
  }

  /** The device has dropped all conversations. The next read of each rewinds it. */
  void rewindAll() {
    next.setRewinds(next.getRewinds() + 1);
    fallBackFor(0);
  }

  /** Whether the device's last STATE of a large group is that of this page. */
  boolean hasStateOf(ByteString conversation, MemberPage page) {
    return placesOf(conversation).state().id == stateNumber(page);
  }

  /** Keeps a number only where one is needed: for a large group, and in place of an id. */
  void gotState(ByteString conversation, MemberPage page) {
    Place place = placesOf(conversation).state();
    if (page.getFollowed()) {
      follow(conversation);
    }
    long number =
        followed().contains(conversation) || idOf(conversation) == 0 ? stateNumber(page) : 0;
    if (number != place.id) {
      move(place, number);
    }
  }

  private static long stateNumber(MemberPage page) {
    return (page.getStateHash() >>> Short.SIZE) + 1;
  }

  void forget(ByteString conversation) {
    placesOf(conversation).all().forEach(place -> keep(place, 0));
    unfollow(conversation);
    if (removals != null) {
      removals.forget(conversation);
    }
  }

  /** Leaves the inbox's rows through an id for later, so that newer ones need not wait. */
  void postpone(DeviceState kept, long throughId) {
    kept.stored.setBacklogAfter(inboxAfter()).setBacklogThrough(throughId);
    passInbox(throughId);
  }

  /** Begins a fall-back in place of the inbox's rows through an id. */
  void fallBackFor(long inboxId) {
    next.setDoubtedThrough(Math.max(inboxId, next.getDoubtedThrough()))
        .setFallBackFrom(ByteString.EMPTY);
  }

  /** The last id that the device has of a conversation; 0 for none. */
  long idOf(ByteString conversation) {
    return placesOf(conversation).messages().id;
  }

  /** After its user has left, the device has the recalls and deletions through this id; else 0. */
  long removalsAfter(ByteString conversation) {
    return placesOf(conversation).removals().id;
  }

  void passRemovals(ByteString conversation, long throughId) {
    if (throughId > 0) {
      move(placesOf(conversation).removals(), throughId);
    }
  }

  /** The device has dropped all that it had of a conversation, and goes on after an id. */
  void rewind(ByteString conversation, long afterId) {
    Places all = placesOf(conversation);
    move(all.messages(), afterId);
    List.of(all.removals(), all.seen()).forEach(place -> keep(place, 0));
    drop(conversation, Dropped.getDefaultInstance());
  }

  /** Notes what the device's entries are of. It has none yet, or this page's generation. */
  void takeFrom(ByteString conversation, MemberPage page) {
    Places all = placesOf(conversation);
    if (removals != null && (all.messages().id == 0 || removals.stored.getIsAdopted())) {
      removals.name(conversation);
    }
    keep(all.generation(), page.getGeneration());
    keep(all.seen(), Math.max(all.seen().id, page.getSeenThrough()));
  }

  private void keep(Place place, long id) {
    if (place.id != id) {
      move(place, id);
    }
  }

  /** Notes when a device began that wants no earlier messages. */
  void beginAt(long timeMillis) {
    next.setSinceMs(timeMillis);
  }

  void move(ByteString conversation, long id) {
    Places all = placesOf(conversation);
    assert id >= all.messages().id
        : "an id falls without REWOUND or GONE, from " + all.messages().id + " to " + id;
    move(all.messages(), id);
    if (all.seen().id <= id) {
      keep(all.seen(), 0);
    }
  }

  private void move(Place place, long id) {
    place.id = id;
    if (!place.isMoved) {
      place.isMoved = true;
      moved.add(place);
    }
  }

  private Places placesOf(ByteString conversation) {
    Places found = places.get(conversation);
    if (found == null) {
      long hash = hashOf(conversation);
      found =
          new Places(
              givenAt(hash),
              givenAt(~hash),
              givenAt(hash ^ 1),
              givenAt(hash ^ 2),
              givenAt(hash ^ 4),
              givenAt(hash ^ 3),
              givenAt(hash ^ 5),
              givenAt(hash ^ 6),
              givenAt(hash ^ 7));
      places.put(conversation, found);
    }
    return found;
  }

  private long hashOf(ByteString conversation) {
    return TaggedKeys.hash(deliveryId, conversation.toByteArray()).asLong();
  }

  private Place givenAt(long hash) {
    int low = 0;
    int high = given.getConversationsCount();
    while (low < high) {
      int middle = (low + high) >>> 1;
      long found = given.getConversations(middle);
      if (found == hash) {
        return new Place(hash, middle, given.getSequenceIds(middle));
      } else if (found < hash) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return new Place(hash, Place.ABSENT, 0);
  }

  /** The large groups in the order of their turns. Only for reading. */
  SequencedSet<ByteString> followed() {
    return changedFollowed == null ? parsed.followed : changedFollowed;
  }

  void follow(ByteString group) {
    if (!followed().contains(group)) {
      followLast(group);
    }
  }

  /** Gives a group the last turn. */
  void followLast(ByteString group) {
    followedToChange().addLast(group);
  }

  void unfollow(ByteString group) {
    if (followed().contains(group)) {
      followedToChange().remove(group);
    }
  }

  private SequencedSet<ByteString> followedToChange() {
    if (changedFollowed == null) {
      changedFollowed = new LinkedHashSet<>(parsed.followed);
    }
    return changedFollowed;
  }

  long inboxAfter() {
    return next.getInboxAfter();
  }

  void passInbox(long throughId) {
    next.setInboxAfter(throughId).clearSentTargets();
  }

  /** Whether this row of the inbox was there before the last fall-back. */
  boolean doubts(long inboxId) {
    return inboxId <= next.getDoubtedThrough();
  }

  /** False for a new device, and after a restore. */
  boolean isOf(Device device) {
    return next.getStores() == device.storesHash()
        && next.getConversationRestores()
            == device.stores().conversations().facts().getConversationRestores();
  }

  /** Whether a read after {@link #inboxAfter} leaves out nothing that the device lacks. */
  boolean isContinuedBy(Coverage inbox) {
    // The fall-back has covered the doubted rows. Else a busy inbox would restart it for ever.
    boolean hasGap =
        inbox.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED
            && !doubts(inbox.getFirstRetainedSequenceId() - 1);
    return !hasGap
        && !inbox.getRewound()
        && inbox.getLastSequenceId() >= inboxAfter()
        && inbox.getEpoch() == next.getInboxEpoch();
  }

  /** Begins a fall-back. In the same inbox it does not go back, or DIRECT events would repeat. */
  void restart(Device device, Coverage inbox) {
    long createdMillis = device.stores().inboxes().createTimeMillis();
    boolean isSameInbox =
        next.getInboxStoreTimeMs() == createdMillis
            && next.getInboxEpoch() == inbox.getEpoch()
            && inboxAfter() <= inbox.getLastSequenceId();
    next.setStores(device.storesHash())
        .setConversationRestores(device.stores().conversations().facts().getConversationRestores())
        .setInboxStoreTimeMs(createdMillis)
        .setInboxEpoch(inbox.getEpoch())
        .setDoubtedThrough(inbox.getLastSequenceId())
        .setFallBackFrom(ByteString.EMPTY);
    passInbox(
        Math.max(
            isSameInbox && !inbox.getRewound() ? inboxAfter() : 0,
            inbox.getFirstRetainedSequenceId() - 1));
    if (removals != null) {
      removals.stored.clearStamp();
    }
    if (state != null) {
      if (isSameInbox && state.stored.getBacklogAfter() < state.stored.getBacklogThrough()) {
        passInbox(
            state.stored.getBacklogAfter()); // A repeated DIRECT event is better than a lost one.
      }
      state.stored.clearStamp();
      postpone(state, inbox.getLastSequenceId());
    }
  }

  boolean isFallingBack() {
    return next.hasFallBackFrom();
  }

  /** The first conversation that the fall-back has not finished; empty for the first of all. */
  ByteString fallBackFrom() {
    return next.getFallBackFrom();
  }

  void fallBackFrom(ByteString conversation) {
    next.setFallBackFrom(conversation);
  }

  void endFallBack() {
    next.clearFallBackFrom();
  }

  ByteString encode() {
    if (changedFollowed != null) {
      next.clearFollowed().addAllFollowed(changedFollowed);
    }
    if (state != null) {
      next.setState(state.encode());
    }
    if (removals != null) {
      next.setRemovals(removals.stored).setNames(removals.encodeNames());
    }
    if (keepsConversations()) {
      for (Place place : moved) {
        next.setSequenceIds(place.index, place.id);
      }
    } else {
      mergeIds();
    }
    Check.countAtMost(
        PATH.field("conversations"),
        next.getConversationsCount() <= CONVERSATIONS_MAX
            ? next.getConversationsCount()
            : (int)
                next.getConversationsList().stream()
                    .mapToLong(Position::groupOf)
                    .distinct()
                    .count(),
        CONVERSATIONS_MAX,
        "follow so many conversations with the store's change stream");
    DevicePosition fields = next.build();
    parsed = new Parsed(seal(fields), fields, followed());
    changedFollowed = null;
    return parsed.bytes;
  }

  /** As last encoded. */
  Parsed parsed() {
    return parsed;
  }

  /** Whether no id comes or goes, nor has at an earlier encoding. */
  private boolean keepsConversations() {
    for (Place place : moved) {
      if (place.index == Place.ABSENT || place.id <= 0) {
        return false;
      }
    }
    return next.getConversationsCount() == given.getConversationsCount();
  }

  /** The bytes that a device gets. */
  static ByteString seal(DevicePosition position) {
    int size = position.getSerializedSize();
    byte[] sealed = Arrays.copyOf(position.toByteArray(), size + Integer.BYTES);
    ByteBuffer.wrap(sealed).putInt(size, checksum(sealed, size));
    return UnsafeByteOperations.unsafeWrap(sealed);
  }

  private void mergeIds() {
    // Of two conversations with one hash, the first counts.
    Set<Place> sorted = new TreeSet<>(moved);
    next.clearConversations().clearSequenceIds();
    int count = given.getConversationsCount();
    int index = 0;
    for (Place place : sorted) {
      for (; index < count && given.getConversations(index) <= place.hash; index++) {
        if (given.getConversations(index) < place.hash) {
          add(given.getConversations(index), given.getSequenceIds(index));
        }
      }
      add(place.hash, place.id);
    }
    for (; index < count; index++) {
      add(given.getConversations(index), given.getSequenceIds(index));
    }
  }

  private void add(long hash, long id) {
    if (id > 0) {
      next.addConversations(hash).addSequenceIds(id);
    }
  }
}
