package io.tideline.tools.dump;

import com.google.common.collect.Lists;
import io.tideline.client.ConversationHistory;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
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
import java.util.function.Consumer;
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
  private final Consumer<String> warnings;
  private final Deque<StoreItem> ready = new ArrayDeque<>();
  private boolean isRefused;

  /** Takes over a source. */
  public MembershipSource(StoreSource rest, TidelineClient client, Consumer<String> warnings) {
    this.rest = rest;
    this.history = client.history().conversations(rest.store().name());
    this.warnings = warnings;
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
    if (records.isEmpty() || isRefused) {
      return Lists.transform(records, MembershipSource::withoutExtras);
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
      if (refused.code() != ErrorCode.FEATURE_NOT_ACTIVE
          && refused.code() != ErrorCode.NOT_IMPLEMENTED) {
        throw refused;
      }
      isRefused = true;
      warnings.accept(
          "Store %s is read without what only its conversations know. After a move, granted history will be unread, and the meta of former members will be lost. Upgrade the source to cluster version 0.7 first."
              .formatted(store().name()));
      return withExtras(records);
    }
  }

  /** Whatever an application has written under that name must not pass for the cluster's word. */
  private static Meta withoutExtras(Meta record) {
    Message.Builder fields = Message.builder();
    record
        .fields()
        .fields()
        .forEach(
            (name, value) -> {
              if (!name.equals(ConversationHistory.MEMBER_EXTRAS)) {
                fields.put(name, value);
              }
            });
    return new Meta(record.timeline(), fields.build(), record.revision(), record.updateTime());
  }

  @Override
  public void close() throws IOException {
    rest.close();
  }
}
