package io.tideline.server.command.delivery;

import com.google.common.hash.HashCode;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * Takes erased conversations out of all indexes in a partition of restored inboxes. It goes by the
 * names in the marks, so it needs neither the members nor the delivery id that wrote them.
 *
 * @param isErased asked of each encoded prefix of a conversation
 * @param commandNumber for the users' logs of changes
 */
public record IndexErasure(
    ReadView view, PendingMarks marks, Predicate<byte[]> isErased, long commandNumber) {

  /** Records that one page reads. Part of the format, as the next. */
  private static final int READ_MAX = 1_000;

  /** Entries that one page erases. Each changes several records. */
  private static final int ERASED_MAX = 100;

  /**
   * Returns the key at which the next page begins; empty after the last.
   *
   * @param from empty for the first page
   */
  public ByteString erasePage(ByteString from) throws IOException {
    byte[] start = from.isEmpty() ? TaggedKeys.consumersEnd() : from.toByteArray();
    int erased = 0;
    try (RecordCursor records = view.records(RecordTables.TAGGED, start, null)) {
      for (int read = 0; records.next(); read++) {
        byte[] key = records.key();
        if (read == READ_MAX || erased == ERASED_MAX) {
          return ByteString.copyFrom(key);
        }
        byte[] inbox = TaggedKeys.timeline(key);
        if (TaggedKeys.isMark(inbox, key) && namesErased(InboxMark.parseFrom(records.value()))) {
          erase(inbox, key);
          erased++;
        }
      }
    }
    return ByteString.EMPTY;
  }

  private boolean namesErased(InboxMark mark) {
    ByteString name = mark.getIndex().getConversation();
    return !name.isEmpty()
        && IdentifierCodec.prefixes(name.toByteArray()).stream().anyMatch(isErased);
  }

  private void erase(byte[] inbox, byte[] key) throws IOException {
    InboxMark before = marks.mark(key);
    IndexEntry was = before.getIndex();
    IndexEntry entry = IndexEntries.erased(was, was.getVersion(), commandNumber);
    marks.put(inbox, key, before, before.toBuilder().setIndex(entry).build());

    // A mark's key has only the first half of the hash that is in the key of the meta.
    byte[] half = TaggedKeys.markHash(key).toByteArray();
    byte[] prefix = new UserIndex(inbox).metaKey(HashCode.fromBytes(half));
    try (RecordCursor metas = view.records(RecordTables.TAGGED, prefix, null)) {
      if (metas.next()
          && ByteString.copyFrom(metas.key()).startsWith(ByteString.copyFrom(prefix))) {
        byte[] meta = metas.key();
        byte[] hash = Arrays.copyOfRange(meta, prefix.length - half.length, meta.length);
        marks.putMeta(inbox, HashCode.fromBytes(hash), null);
      }
    }
  }
}
