package io.tideline.server.service.device;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.server.command.delivery.TaggedKeys;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.zip.CRC32C;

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

  private final long deliveryId;
  private final DevicePosition given;
  private final DevicePosition.Builder next;
  private final SequencedSet<ByteString> followed;
  private final Map<ByteString, Long> hashes = new HashMap<>();

  /** The ids that replace the given ones, by hash. Most pulls move few of many. */
  private final TreeMap<Long, Long> moved = new TreeMap<>();

  private Position(long deliveryId, DevicePosition given) {
    this.deliveryId = deliveryId;
    this.given = given;
    this.next = given.toBuilder();
    this.followed = new LinkedHashSet<>(given.getFollowedList());
  }

  /**
   * @param bytes empty for a new device
   */
  static Position decode(ByteString bytes, StoreDescriptor conversations, byte[] user) {
    long deliveryId = conversations.options().getDeliveryId();
    long owner = TaggedKeys.hash(deliveryId, user).asLong();
    if (bytes.isEmpty()) {
      return new Position(deliveryId, DevicePosition.newBuilder().setOwner(owner).build());
    }
    DevicePosition given = parse(bytes);
    if (given.getOwner() != owner) {
      throw invalid(bytes, "belongs to another user or another store");
    }
    if (!isSound(given, conversations.schema())) {
      throw damaged(bytes);
    }
    return new Position(deliveryId, given);
  }

  private static DevicePosition parse(ByteString bytes) {
    ByteString body = bytes.substring(0, Math.max(0, bytes.size() - Integer.BYTES));
    if (!bytes.endsWith(checksum(body))) {
      throw damaged(bytes);
    }
    try {
      return DevicePosition.parseFrom(body);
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
        && position.getSentTargets() >= 0
        && position.getFollowedCount() <= CONVERSATIONS_MAX
        && position.getFollowedList().stream().allMatch(key -> isConversation(key, schema))
        && (position.getFallBackFrom().isEmpty()
            || isConversation(position.getFallBackFrom(), schema));
  }

  private static boolean isId(long id) {
    return id >= 0 && id < Long.MAX_VALUE;
  }

  static boolean isConversation(ByteString key, List<IdentifierField> schema) {
    byte[] bytes = key.toByteArray();
    return IdentifierCodec.isOf(bytes, schema) && IdentifierCodec.border(bytes).isPresent();
  }

  private static FailureException damaged(ByteString bytes) {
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

  private static ByteString checksum(ByteString body) {
    CRC32C crc = new CRC32C();
    crc.update(body.asReadOnlyByteBuffer());
    return ByteString.copyFrom(Ints.toByteArray((int) crc.getValue()));
  }

  /** The last id that the device has of a conversation; 0 for none. */
  long idOf(ByteString conversation) {
    return idAt(hashOf(conversation));
  }

  /** After its user has left, the device has the recalls and deletions through this id; else 0. */
  long removalsAfter(ByteString conversation) {
    return idAt(~hashOf(conversation));
  }

  void passRemovals(ByteString conversation, long throughId) {
    if (throughId > 0) {
      moved.put(~hashOf(conversation), throughId);
    }
  }

  private long idAt(long hash) {
    Long id = moved.get(hash);
    if (id != null) {
      return id;
    }
    int index = Collections.binarySearch(given.getConversationsList(), hash);
    return index < 0 ? 0 : given.getSequenceIds(index);
  }

  void move(ByteString conversation, long id) {
    moved.put(hashOf(conversation), id);
  }

  private long hashOf(ByteString conversation) {
    return hashes.computeIfAbsent(
        conversation, key -> TaggedKeys.hash(deliveryId, key.toByteArray()).asLong());
  }

  /** The large groups in the order of their turns. Changes of the set change the position. */
  SequencedSet<ByteString> followed() {
    return followed;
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

  int sentTargets() {
    return next.getSentTargets();
  }

  void sentTargets(int count) {
    next.setSentTargets(count);
  }

  /** False for a new device, and after a restore. */
  boolean isOf(long storesHash) {
    return next.getStores() == storesHash;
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
        .setInboxStoreTimeMs(createdMillis)
        .setInboxEpoch(inbox.getEpoch())
        .setDoubtedThrough(inbox.getLastSequenceId())
        .setFallBackFrom(ByteString.EMPTY);
    passInbox(
        Math.max(
            isSameInbox && !inbox.getRewound() ? inboxAfter() : 0,
            inbox.getFirstRetainedSequenceId() - 1));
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
    next.clearFollowed().addAllFollowed(followed);
    if (!moved.isEmpty()) {
      mergeIds();
    }
    Check.countAtMost(
        PATH.field("conversations"),
        next.getConversationsCount(),
        CONVERSATIONS_MAX,
        "follow so many conversations with the store's change stream");
    return seal(next.build());
  }

  /** The bytes that a device gets. */
  static ByteString seal(DevicePosition position) {
    ByteString body = position.toByteString();
    return body.concat(checksum(body));
  }

  private void mergeIds() {
    next.clearConversations().clearSequenceIds();
    int count = given.getConversationsCount();
    int index = 0;
    for (Map.Entry<Long, Long> move : moved.entrySet()) {
      for (; index < count && given.getConversations(index) <= move.getKey(); index++) {
        if (given.getConversations(index) < move.getKey()) {
          add(given.getConversations(index), given.getSequenceIds(index));
        }
      }
      add(move.getKey(), move.getValue());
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
