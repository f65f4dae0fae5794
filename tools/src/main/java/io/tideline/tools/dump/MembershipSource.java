package io.tideline.tools.dump;

import io.tideline.client.ConversationHistory;
import io.tideline.client.ErrorCode;
import io.tideline.client.Meta;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds to membership records what only their conversations know. The items of other stores pass as
 * they are, without a call.
 */
public final class MembershipSource implements StoreSource {
  /** What one call takes. */
  private static final int RECORDS_MAX = 100;

  private final StoreSource rest;
  private final ConversationHistory history;
  private final Deque<StoreItem> ready = new ArrayDeque<>();

  /** Takes over a source. */
  public MembershipSource(StoreSource rest, TidelineClient client) {
    this.rest = rest;
    this.history = client.history().conversations(rest.store().name());
  }

  @Override
  public StoreInfo store() {
    return rest.store();
  }

  @Override
  public @Nullable StoreItem next() throws IOException {
    if (ready.isEmpty()) {
      List<Meta> records = new ArrayList<>();
      StoreItem item = rest.next();
      while (records.size() < RECORDS_MAX
          && item instanceof StoreItem.Metadata(Meta meta)
          && NewerContent.isMembership(meta)) {
        records.add(meta);
        item = records.size() < RECORDS_MAX ? rest.next() : null;
      }
      withExtras(records).forEach(record -> ready.add(new StoreItem.Metadata(record)));
      if (item != null) {
        ready.add(item);
      }
    }
    return ready.poll();
  }

  private List<Meta> withExtras(List<Meta> records) {
    if (records.isEmpty()) {
      return records;
    }
    try {
      return history.withMemberExtras(records);
    } catch (TidelineException refused) {
      if (refused.code() == ErrorCode.PERMISSION_DENIED) {
        throw new ToolException(
            ExitCode.FAILED,
            "store %s holds a messenger's members, whose bans only its conversations know: %s"
                .formatted(store().name(), refused.getMessage()),
            "Use an account that may also read the store of the conversations.",
            refused);
      }
      throw refused;
    }
  }

  @Override
  public void close() throws IOException {
    rest.close();
  }
}
