package io.tideline.tools.transfer;

import io.tideline.client.AppendItem;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatFormat;
import java.time.Instant;
import java.util.Optional;

/** Finds out whether a store takes entries with their own times from this caller. */
final class StoreTimes {
  private StoreTimes() {}

  /** A warning that names the cause and the way out; empty if the store takes such entries. */
  static Optional<String> refusal(TidelineClient client, String store) {
    return obstacle(client, store)
        .map(
            obstacle ->
                "warning: entries will bear the time of the import, and TTLs will count from it."
                    + " The field ts_ms keeps each message's own time. "
                    + obstacle);
  }

  /** Asks with an append whose condition cannot hold, so that nothing is written. */
  private static Optional<String> obstacle(TidelineClient client, String store) {
    AppendItem probe =
        AppendItem.of(TimelineKey.of(store, "import"), Message.of(ChatFormat.TEXT, ""))
            .withMessageKey("import-probe")
            .withAppendTime(Instant.ofEpochMilli(1))
            .withExpectedLastSequenceId(Long.MAX_VALUE - 1);
    try {
      throw new AssertionError("no timeline ends at the largest id: " + client.append(probe));
    } catch (TidelineException answer) {
      if (answer.code() == ErrorCode.CONDITION_FAILED) {
        return Optional.empty();
      }
      if (answer.code() == ErrorCode.PERMISSION_DENIED) {
        return Optional.of(
            "For their own times, this account needs the permissions append and manage on store "
                + store
                + ".");
      }
      throw answer;
    }
  }
}
