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
 * The keys of {@link RecordTables#TAGGED}. On disk, never renumbered.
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
 *   0x00          name                   ConsumerState
 * </pre>
 *
 * <p>A record that begins with its timeline is split, merged and erased with it. No identifier
 * field begins with a tag. Consumers sort before all identifiers, so they stay in the first
 * partition.
 */
public final class TaggedKeys {
  private static final int CONSUMER = 0x00;
  private static final int NOTE = 0xF0;
  private static final int STATE = 0xF1;
  private static final int MEMBER = 0xF2;
  private static final int MARK = 0xF3;
  private static final int KEPT_META = 0xF4;
  private static final int NEXT_EXPIRY = 0xF5;
  private static final int EXPIRY = 0xF6;
  private static final int ACTIVE_MEMBER = 0xF7;
  private static final int USER_INDEX = 0xF8;
  private static final int REACTION = 0xF9;
  private static final int RESTORE_STEP = 0xFA;
  private static final int HASH_BYTES = 16;
  private static final byte[] NONE = {};

  private TaggedKeys() {}

  public static byte[] note(byte[] timeline, long logIndex) {
    return key(timeline, NOTE, Longs.toByteArray(logIndex));
  }

  /** The log index in the key of a note. */
  public static long noteIndex(byte[] noteKey) {
    return Longs.fromByteArray(
        Arrays.copyOfRange(noteKey, noteKey.length - Long.BYTES, noteKey.length));
  }

  /** Above all keys of a timeline. */
  public static byte[] end(byte[] timeline) {
    return key(timeline, 0xFF, NONE);
  }

  public static byte[] state(byte[] conversation) {
    return key(conversation, STATE, NONE);
  }

  /** With an empty user, the lower bound of a conversation's members. */
  public static byte[] member(byte[] conversation, byte[] user) {
    return key(conversation, MEMBER, user);
  }

  /** Above all members of a conversation. */
  public static byte[] membersEnd(byte[] conversation) {
    return key(conversation, MEMBER + 1, NONE);
  }

  /** As {@link #member}. */
  public static byte[] activeMember(byte[] conversation, byte[] user) {
    return key(conversation, ACTIVE_MEMBER, user);
  }

  public static byte[] nextExpiry(byte[] conversation) {
    return key(conversation, NEXT_EXPIRY, NONE);
  }

  public static boolean isNextExpiry(byte[] conversation, byte[] key) {
    return key[conversation.length] == (byte) NEXT_EXPIRY;
  }

  public static byte[] restoreStep(byte[] conversation) {
    return key(conversation, RESTORE_STEP, NONE);
  }

  public static boolean isRestoreStep(byte[] conversation, byte[] key) {
    return key[conversation.length] == (byte) RESTORE_STEP;
  }

  public static byte[] expiry(byte[] conversation, long timeMillis, long sequenceId) {
    return key(
        conversation,
        EXPIRY,
        Bytes.concat(Longs.toByteArray(timeMillis), Longs.toByteArray(sequenceId)));
  }

  public static byte[] userIndex(byte[] inbox, byte[] rest) {
    return key(inbox, USER_INDEX, rest);
  }

  public static byte[] reaction(byte[] conversation, byte[] rest) {
    return key(conversation, REACTION, rest);
  }

  public static boolean isReaction(byte[] conversation, byte[] key) {
    return key[conversation.length] == (byte) REACTION;
  }

  public static boolean isMark(byte[] inbox, byte[] key) {
    return key[inbox.length] == (byte) MARK;
  }

  /** The hash in the key of a mark. */
  public static ByteString markHash(byte[] markKey) {
    return ByteString.copyFrom(markKey, markKey.length - HASH_BYTES, HASH_BYTES);
  }

  public static byte[] keptMeta(byte[] conversation, long version) {
    return key(conversation, KEPT_META, Longs.toByteArray(version));
  }

  public static boolean isMember(byte[] conversation, byte[] key) {
    return key[conversation.length] == (byte) MEMBER;
  }

  /** The user in the key of a conversation's member. */
  public static byte[] user(byte[] conversation, byte[] memberKey) {
    return Arrays.copyOfRange(memberKey, conversation.length + 1, memberKey.length);
  }

  /** The key of an inbox's mark for the conversation with this {@link #hash}. */
  public static byte[] mark(byte[] inbox, HashCode conversation) {
    return key(inbox, MARK, Arrays.copyOf(conversation.asBytes(), HASH_BYTES));
  }

  /** Stands for an identifier where its erasure does not reach. */
  public static HashCode hash(long deliveryId, byte[] identifier) {
    return Hashing.sha256().newHasher().putLong(deliveryId).putBytes(identifier).hash();
  }

  /** With an empty name, the lower bound of all consumers. */
  public static byte[] consumer(String name) {
    return key(NONE, CONSUMER, name.getBytes(UTF_8));
  }

  /** Above all consumers, and below all other keys. */
  public static byte[] consumersEnd() {
    return key(NONE, CONSUMER + 1, NONE);
  }

  /** The timeline that a key begins with, also of {@link RecordTables#DUE}. Not for consumers. */
  public static byte[] timeline(byte[] key) {
    return Arrays.copyOf(key, IdentifierCodec.length(key));
  }

  private static byte[] key(byte[] timeline, int tag, byte[] rest) {
    byte[] key = Arrays.copyOf(timeline, timeline.length + 1 + rest.length);
    key[timeline.length] = (byte) tag;
    System.arraycopy(rest, 0, key, timeline.length + 1, rest.length);
    return key;
  }
}
