package io.tideline.server.command.delivery;

import com.google.common.collect.Comparators;
import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierTooLargeException;
import io.tideline.server.messenger.UserNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Whom a conversation keeps out. A ban lies in its user's {@link MemberState}. An erasure deletes
 * that record, for it has the name, and moves the ban into the conversation's {@link ErasedBans}. A
 * silencing moves there too. They are read only for users who are no members, so a member's send
 * never pays for them.
 *
 * <p>The key of the hashes lies beside them, so that a dump or a copy keeps the bans. It differs
 * between conversations, so one user's hashes cannot be linked without guessing the name.
 */
public final class Bans {
  public static final int KEY_BYTES = 16;

  private Bans() {}

  /** Whether an encoded user is banned. */
  public static boolean has(ReadView view, byte[] conversation, byte[] user) throws IOException {
    Optional<MemberState> member = ConversationRecords.member(view, conversation, user);
    return member.isPresent()
        ? member.get().getBanned()
        : has(erased(view, conversation), ByteString.copyFrom(user));
  }

  public static boolean has(ErasedBans bans, ByteString user) {
    return bans.getHashesCount() > 0
        && Collections.binarySearch(bans.getHashesList(), hash(bans.getKey(), user)) >= 0;
  }

  /** Without hashes if there is no record. */
  public static ErasedBans erased(ReadView view, byte[] conversation) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.TAGGED, TaggedKeys.erasedBans(conversation));
    return stored.isPresent()
        ? ErasedBans.parseFrom(stored.get())
        : ErasedBans.getDefaultInstance();
  }

  public static boolean isEmpty(ErasedBans bans) {
    return bans.getHashesCount() + bans.getSilencingsCount() == 0;
  }

  /** The encoded shared fields that counted against an erased user; empty for none. */
  public static ByteString restraints(ErasedBans bans, ByteString user) {
    int index =
        bans.getSilencingsCount() == 0
            ? -1
            : Collections.binarySearch(silenced(bans), hash(bans.getKey(), user));
    return index < 0 ? ByteString.EMPTY : bans.getSilencings(index).getFields();
  }

  /** The same bans, with a key. The first is made of the store's random delivery id. */
  static ErasedBans keyed(ErasedBans bans, long deliveryId, byte[] conversation) {
    byte[] key = Hashing.hmacSha256(conversation).hashLong(deliveryId).asBytes();
    return isEmpty(bans)
        ? ErasedBans.newBuilder().setKey(ByteString.copyFrom(key, 0, KEY_BYTES)).build()
        : bans;
  }

  static ErasedBans with(ErasedBans keyed, ByteString user) {
    TreeSet<Long> hashes = new TreeSet<>(keyed.getHashesList());
    hashes.add(hash(keyed.getKey(), user));
    return keyed.toBuilder().clearHashes().addAllHashes(hashes).build();
  }

  /**
   * @param fields encoded; empty removes the user's
   */
  public static ErasedBans withRestraints(ErasedBans keyed, ByteString user, ByteString fields) {
    long hash = hash(keyed.getKey(), user);
    int found = Collections.binarySearch(silenced(keyed), hash);
    ErasedBans.Builder bans = keyed.toBuilder();
    if (found >= 0) {
      bans.removeSilencings(found);
    }
    if (!fields.isEmpty()) {
      bans.addSilencings(
          found >= 0 ? found : -found - 1,
          ErasedBans.Silencing.newBuilder().setHash(hash).setFields(fields));
    }
    return bans.build();
  }

  public static ErasedBans without(ErasedBans bans, List<ByteString> users) {
    if (bans.getHashesCount() == 0) {
      return bans;
    }
    TreeSet<Long> hashes = new TreeSet<>(bans.getHashesList());
    users.forEach(user -> hashes.remove(hash(bans.getKey(), user)));
    return bans.toBuilder().clearHashes().addAllHashes(hashes).build();
  }

  public static boolean areWellFormed(ErasedBans bans) {
    return isEmpty(bans)
        || (bans.getKey().size() == KEY_BYTES
            && Comparators.isInStrictOrder(bans.getHashesList(), Comparator.naturalOrder())
            && Comparators.isInStrictOrder(silenced(bans), Comparator.naturalOrder())
            && bans.getSilencingsList().stream().allMatch(Bans::isWellFormed));
  }

  private static boolean isWellFormed(ErasedBans.Silencing silencing) {
    try {
      return silencing.getUnknownFields().asMap().isEmpty()
          && silencing.getFields().size() <= SharedFields.BYTES_MAX
          && Message.parseFrom(silencing.getFields()).getFieldsCount() > 0;
    } catch (InvalidProtocolBufferException _) {
      return false;
    }
  }

  private static List<Long> silenced(ErasedBans bans) {
    return Lists.transform(bans.getSilencingsList(), ErasedBans.Silencing::getHash);
  }

  /** The encoded users whom a field's value may name: "7" also names the user 7. */
  public static List<ByteString> usersNamed(byte[] conversation, Value value) {
    List<IdentifierValue> names =
        InboxRows.identifierOf(value)
            .map(name -> UserNames.textOf(name).map(UserNames::withText).orElse(List.of(name)))
            .orElse(List.of());
    List<ByteString> users = new ArrayList<>(names.size());
    for (IdentifierValue name : names) {
      byte[] user;
      try {
        user = IdentifierCodec.encode(List.of(name));
      } catch (IdentifierTooLargeException namesNoUser) {
        continue;
      }
      if (conversation.length + user.length <= IdentifierCodec.USUAL_BYTES_MAX) {
        users.add(ByteString.copyFrom(user));
      }
    }
    return users;
  }

  /** On disk: it never changes. */
  private static long hash(ByteString key, ByteString user) {
    return Hashing.hmacSha256(key.toByteArray()).hashBytes(user.toByteArray()).asLong();
  }
}
