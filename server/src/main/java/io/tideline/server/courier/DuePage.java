package io.tideline.server.courier;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Some conversations of the table DUE, in key order.
 *
 * @param expiries the next ones of conversations with or without work
 * @param frozen those that are restored in place
 * @param next where the next page begins; null after the last
 */
record DuePage(
    List<ByteString> conversations,
    Map<ByteString, Long> expiries,
    List<ByteString> frozen,
    @Nullable ByteString next) {
  /** Takes some milliseconds to work through. */
  private static final int RECORDS_MAX = 500;

  /** An empty {@code from} stands for the first conversation. */
  static DuePage read(ReadView view, ByteString from) throws IOException {
    List<ByteString> found = new ArrayList<>();
    Map<ByteString, Long> expiries = new LinkedHashMap<>();
    List<ByteString> frozen = new ArrayList<>();
    try (RecordCursor records =
        view.records(RecordTables.DUE, from.isEmpty() ? null : from.toByteArray(), null)) {
      for (int count = 1; records.next(); count++) {
        byte[] key = records.key();
        byte[] conversation = TaggedKeys.timeline(key);
        if (conversation.length == key.length) {
          found.add(ByteString.copyFrom(conversation));
        } else if (TaggedKeys.isNextExpiry(conversation, key)) {
          expiries.put(ByteString.copyFrom(conversation), Longs.fromByteArray(records.value()));
        } else if (TaggedKeys.isRestoreStep(conversation, key)) {
          frozen.add(ByteString.copyFrom(conversation));
        }
        if (count == RECORDS_MAX) {
          return new DuePage(
              found, expiries, frozen, ByteString.copyFrom(TaggedKeys.membersEnd(conversation)));
        }
      }
    }
    return new DuePage(found, expiries, frozen, null);
  }
}
