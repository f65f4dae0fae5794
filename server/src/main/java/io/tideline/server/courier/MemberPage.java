package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Some present and former members of a conversation, in the order of their names.
 *
 * @param rest where the others are; null if there are none
 */
record MemberPage(List<NamedMember> members, @Nullable UserRange rest) {
  /** As many as one command may name. */
  static final int MEMBERS_MAX = 1_000;

  /** Long names and many periods end a page earlier. */
  private static final int BYTES_MAX = 128 << 10;

  private static final byte[] ABOVE_ALL_USERS = {(byte) 0xFF};

  /** Which members are read. */
  enum Of {
    ALL(RecordTables.TAGGED),

    /** Without most former members; see {@link Conversation#membersAfter}. */
    ACTIVE(RecordTables.TAGGED),

    UNPUBLISHED(RecordTables.DUE);

    private final int table;

    Of(int table) {
      this.table = table;
    }

    private byte[] key(byte[] conversation, byte[] user) {
      return this == ACTIVE
          ? TaggedKeys.activeMember(conversation, user)
          : TaggedKeys.member(conversation, user);
    }
  }

  static MemberPage read(ReadView view, Of which, byte[] conversation, UserRange users, int limit)
      throws IOException {
    byte[] end = which.key(conversation, users.end().length == 0 ? ABOVE_ALL_USERS : users.end());
    List<NamedMember> members = new ArrayList<>();
    int bytes = 0;
    try (RecordCursor records =
        view.records(which.table, which.key(conversation, users.start()), end)) {
      while (records.next()) {
        byte[] user = TaggedKeys.user(conversation, records.key());
        if (members.size() == SmallLimit.PAGE_MEMBERS.or(limit) || bytes >= BYTES_MAX) {
          return new MemberPage(members, users.from(user));
        }
        byte[] state = records.value();
        bytes += user.length + state.length;
        members.add(
            NamedMember.newBuilder()
                .setUser(ByteString.copyFrom(user))
                .setState(MemberState.parseFrom(state))
                .build());
      }
    }
    return new MemberPage(members, null);
  }

  /** The first of them from a user on; null if there is none. */
  static byte @Nullable [] first(ReadView view, Of which, byte[] conversation, byte[] from)
      throws IOException {
    UserRange rest = read(view, which, conversation, UserRange.ALL.from(from), 0).rest;
    return rest == null ? null : rest.start();
  }
}
