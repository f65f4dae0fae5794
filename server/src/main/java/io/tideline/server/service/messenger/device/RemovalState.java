package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ConversationNames;
import io.tideline.proto.internal.v1.RemovalPosition;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link Position} that a device without state has in addition. It names the
 * conversations, because an event must name what to drop, and an erasure takes the name from the
 * cluster.
 *
 * <p>Invariant: unless it is adopted or lacks names, it names each conversation of which the device
 * may have a message.
 */
final class RemovalState {
  /** About 10,000 conversations. Each sync sends them. */
  private static final int NAME_BYTES_MAX = 256 << 10;

  /** All but the names. */
  final RemovalPosition.Builder stored;

  private final Device device;
  private final ByteString givenNames;

  /** Null until they are needed; most pulls do without. */
  private @Nullable NavigableSet<ByteString> names;

  private int nameBytes;

  RemovalState(Device device, RemovalPosition given, ByteString givenNames) {
    this.device = device;
    this.stored = given.toBuilder();
    this.givenNames = givenNames;
  }

  /** In the order of membership records. */
  NavigableSet<ByteString> names() {
    return Collections.unmodifiableNavigableSet(parsed());
  }

  void name(ByteString conversation) {
    if (parsed().contains(conversation)) {
      return;
    }
    if (nameBytes + sizeOf(conversation) > NAME_BYTES_MAX) {
      stored.setLacksNames(true);
    } else {
      parsed().add(conversation);
      nameBytes += sizeOf(conversation);
    }
  }

  void forget(ByteString conversation) {
    if (parsed().remove(conversation)) {
      nameBytes -= sizeOf(conversation);
    }
  }

  /** 0 for none. */
  long storeTtlMillis() {
    return device.stores().conversations().options().getTtlMs();
  }

  /**
   * Returns the time to keep for a conversation; 0 without a TTL. It is not due again at once, even
   * if the partition's time is behind this node's.
   *
   * @param oldestMillis 0 if it has no entry, so that any is newer than now
   */
  long noteOldest(long oldestMillis) {
    if (storeTtlMillis() == 0) {
      return 0;
    }
    long kept = oldestMillis == 0 ? device.nowMillis() : Math.max(oldestMillis, expiredBefore());
    lowerOldest(kept);
    return kept;
  }

  void lowerOldest(long millis) {
    stored.setOldestTimeMs(ConversationViews.shorter(stored.getOldestTimeMs(), millis));
  }

  /** Whether the store's TTL has ended an entry of this time; 0 stands for no entry. */
  boolean hasExpired(long millis) {
    return millis != 0 && storeTtlMillis() > 0 && millis < expiredBefore();
  }

  private long expiredBefore() {
    return device.nowMillis() - storeTtlMillis();
  }

  ByteString encodeNames() {
    return names == null
        ? givenNames
        : ConversationNames.newBuilder().addAllNames(names).build().toByteString();
  }

  private NavigableSet<ByteString> parsed() {
    if (names == null) {
      names = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
      try {
        names.addAll(ConversationNames.parseFrom(givenNames).getNamesList());
      } catch (InvalidProtocolBufferException noNames) {
        throw Position.damaged(givenNames);
      }
      nameBytes = givenNames.size();
      if (nameBytes > NAME_BYTES_MAX
          || !Position.areConversations(names, device.stores().conversations().schema())) {
        throw Position.damaged(givenNames);
      }
    }
    return names;
  }

  private static int sizeOf(ByteString name) {
    return CodedOutputStream.computeBytesSize(ConversationNames.NAMES_FIELD_NUMBER, name);
  }
}
