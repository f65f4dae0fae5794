package io.tideline.spring;

import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import java.util.List;
import java.util.function.UnaryOperator;
import org.springframework.util.Assert;

/**
 * The store of an adapter, whose timelines are the parts of conversations. It is created or checked
 * at the first use. Thread-safe.
 */
final class LastingStore {

  private final TidelineClient client;
  private final String name;
  private final UnaryOperator<StoreSpec.Builder> settings;

  /** Threads that race check the store twice, which does no harm. */
  private volatile boolean isChecked;

  /**
   * @param settings of a new store
   */
  LastingStore(TidelineClient client, String name, UnaryOperator<StoreSpec.Builder> settings) {
    this.client = client;
    this.name = name;
    this.settings = settings;
  }

  String name() {
    if (!isChecked) {
      check(describeOrCreate());
      isChecked = true;
    }
    return name;
  }

  TimelineKey timeline(String conversation, String part) {
    return TimelineKey.of(name(), conversation, part);
  }

  /** In this order. Pieces go last, so that a failure leaves no message without its own. */
  void delete(String conversation, String... parts) {
    for (String part : parts) {
      try {
        client.deleteTimeline(timeline(conversation, part));
      } catch (TidelineException e) {
        if (e.code() != ErrorCode.TIMELINE_NOT_FOUND) {
          throw e;
        }
      }
    }
  }

  private void check(StoreInfo info) {
    Assert.state(
        info.identifierSchema().stream()
            .map(IdentifierField::type)
            .toList()
            .equals(List.of(IdentifierType.STRING, IdentifierType.STRING)),
        () ->
            "store %s has the identifier %s, but a chat memory needs two strings"
                .formatted(name, info.identifierSchema()));
    StoreOptions options = info.options();
    Assert.state(
        options.ttl().isEmpty()
            && options.retentionMaxEntries().isEmpty()
            && options.retentionMaxBytes().isEmpty(),
        () ->
            "store "
                + name
                + " has a TTL or a cap, which would remove system messages and pieces that are"
                + " still needed");
  }

  /** Describes first, for the account may have no right to create stores. */
  private StoreInfo describeOrCreate() {
    try {
      return client.stores().describe(name).store();
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.STORE_NOT_FOUND) {
        throw e;
      }
    }
    StoreSpec.Builder spec =
        StoreSpec.builder(name)
            .identifierField("conversation", IdentifierType.STRING)
            .identifierField("part", IdentifierType.STRING);
    try {
      return client.stores().create(settings.apply(spec).build()).store();
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.STORE_ALREADY_EXISTS) {
        throw e;
      }
      return client.stores().describe(name).store();
    }
  }
}
