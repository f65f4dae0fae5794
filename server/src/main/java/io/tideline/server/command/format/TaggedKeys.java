package io.tideline.server.command.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.Arrays;

/**
 * The keys of {@link RecordTables#TAGGED}, whose tags {@link RecordKind} gives.
 *
 * <pre>
 *   timeline      0xF0  log index i64    ChangeNote
 *   conversation  0xF1                   ConversationState
 *   conversation  0xF2  user             MemberState
 *   inbox         0xF3  hash, 16 bytes   InboxMark
 *   conversation  0xF4  version i64      Message, the meta that former members keep
 *   conversation  0xF5                   time i64 of its next expiry; in the table DUE
 *   conversation  0xF6  time i64, id i64 nothing: a message with a TTL of its own ends then
 *   conversation  0xF7  user             MemberState of an active member
 *   inbox         0xF8  …                the records of {@code UserIndex}
 *   conversation  0xF9  …                the records of {@code ReactionRecords}
 *   conversation  0xFA                   time i64 of the last step of its restore; in DUE
 *   conversation  0xFB                   ErasedBans
 *   0x00          name                   ConsumerState
 * </pre>
 *
 * <p>A record that begins with its timeline is split, merged and erased with it. No identifier
 * field begins with a tag. Consumers sort before all identifiers, so they stay in the first
 * partition.
 */
public final class TaggedKeys {
  private static final int HASH_BYTES = 16;
  private static final byte[] NONE = {};

  private TaggedKeys() {}

  public static byte[] note(byte[] timeline, long logIndex) {
    return key(timeline, RecordKind.CHANGE_NOTE, Longs.toByteArray(logIndex));
  }

  /** The log index in the key of a note. */
  public static long noteIndex(byte[] noteKey) {
    return Longs.fromByteArray(
        Arrays.copyOfRange(noteKey, noteKey.length - Long.BYTES, noteKey.length));
  }

  /** Above all keys of a timeline. */
  public static byte[] end(byte[] timeline) {
    return key(timeline, (byte) 0xFF, NONE);
  }

  public static byte[] state(byte[] conversation) {
    return key(conversation, RecordKind.CONVERSATION, NONE);
  }

  /** With an empty user, the lower bound of a conversation's members. */
  public static byte[] member(byte[] conversation, byte[] user) {
    return key(conversation, RecordKind.MEMBER, user);
  }

  /** Above all members of a conversation. */
  public static byte[] membersEnd(byte[] conversation) {
    return key(conversation, (byte) (RecordKind.MEMBER.tag() + 1), NONE);
  }

  /** As {@link #member}. */
  public static byte[] activeMember(byte[] conversation, byte[] user) {
    return key(conversation, RecordKind.ACTIVE_MEMBER, user);
  }

  public static byte[] erasedBans(byte[] conversation) {
    return key(conversation, RecordKind.ERASED_BANS, NONE);
  }

  public static byte[] nextExpiry(byte[] conversation) {
    return key(conversation, RecordKind.NEXT_EXPIRY, NONE);
  }

  public static boolean isNextExpiry(byte[] conversation, byte[] key) {
    return key[conversation.length] == RecordKind.NEXT_EXPIRY.tag();
  }

  public static byte[] restoreStep(byte[] conversation) {
    return key(conversation, RecordKind.RESTORE_STEP, NONE);
  }

  public static boolean isRestoreStep(byte[] conversation, byte[] key) {
    return key[conversation.length] == RecordKind.RESTORE_STEP.tag();
  }

  public static byte[] expiry(byte[] conversation, long timeMillis, long sequenceId) {
    return key(
        conversation,
        RecordKind.EXPIRY,
        Bytes.concat(Longs.toByteArray(timeMillis), Longs.toByteArray(sequenceId)));
  }

  public static byte[] userIndex(byte[] inbox, byte[] rest) {
    return key(inbox, RecordKind.USER_INDEX, rest);
  }

  public static byte[] reaction(byte[] conversation, byte[] rest) {
    return key(conversation, RecordKind.REACTION, rest);
  }

  public static boolean isReaction(byte[] conversation, byte[] key) {
    return key[conversation.length] == RecordKind.REACTION.tag();
  }

  public static boolean isMark(byte[] inbox, byte[] key) {
    return key[inbox.length] == RecordKind.INBOX_MARK.tag();
  }

  /** The hash in the key of a mark. */
  public static ByteString markHash(byte[] markKey) {
    return ByteString.copyFrom(markKey, markKey.length - HASH_BYTES, HASH_BYTES);
  }

  public static byte[] keptMeta(byte[] conversation, long version) {
    return key(conversation, RecordKind.KEPT_META, Longs.toByteArray(version));
  }

  public static boolean isMember(byte[] conversation, byte[] key) {
    return key[conversation.length] == RecordKind.MEMBER.tag();
  }

  /** The user in the key of a conversation's member. */
  public static byte[] user(byte[] conversation, byte[] memberKey) {
    return Arrays.copyOfRange(memberKey, conversation.length + 1, memberKey.length);
  }

  /** The key of an inbox's mark for the conversation with this {@link #hash}. */
  public static byte[] mark(byte[] inbox, HashCode conversation) {
    return key(inbox, RecordKind.INBOX_MARK, Arrays.copyOf(conversation.asBytes(), HASH_BYTES));
  }

  /** Stands for an identifier where its erasure does not reach. */
  public static HashCode hash(long deliveryId, byte[] identifier) {
    return Hashing.sha256().newHasher().putLong(deliveryId).putBytes(identifier).hash();
  }

  /** With an empty name, the lower bound of all consumers. */
  public static byte[] consumer(String name) {
    return key(NONE, RecordKind.CONSUMER, name.getBytes(UTF_8));
  }

  /** Above all consumers, and below all other keys. */
  public static byte[] consumersEnd() {
    return key(NONE, (byte) (RecordKind.CONSUMER.tag() + 1), NONE);
  }

  /** The timeline that a key begins with, also of {@link RecordTables#DUE}. Not for consumers. */
  public static byte[] timeline(byte[] key) {
    return Arrays.copyOf(key, IdentifierCodec.length(key));
  }

  private static byte[] key(byte[] timeline, RecordKind kind, byte[] rest) {
    return key(timeline, kind.tag(), rest);
  }

  private static byte[] key(byte[] timeline, byte tag, byte[] rest) {
    byte[] key = Arrays.copyOf(timeline, timeline.length + 1 + rest.length);
    key[timeline.length] = tag;
    System.arraycopy(rest, 0, key, timeline.length + 1, rest.length);
    return key;
  }
}
