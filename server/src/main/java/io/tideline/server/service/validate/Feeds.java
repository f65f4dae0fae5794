package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.service.error.Failure;
import java.util.Arrays;

/**
 * What sets a feed apart from a chat: each conversation is the page of the user of its name.
 *
 * <p>The mark is an annotation of the conversation store, because dumps, copies and backups carry
 * those, also between versions.
 */
public final class Feeds {
  /** Any value does. */
  public static final String MARK = "tideline.feed";

  private Feeds() {}

  public static boolean isFeed(StoreOptions conversations) {
    return conversations.getAnnotations().containsValues(MARK);
  }

  /** Refuses a message to another's page. Conversation and sender are encoded. */
  public static void requireMayPost(StoreDescriptor store, byte[] conversation, byte[] sender) {
    if (isFeed(store.options()) && !Arrays.equals(conversation, sender)) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "store %s is a feed, where only the author posts to their page; nothing was written. Keep comments in a messenger of their own"
                  .formatted(store.name()))
          .withField("feed")
          .withStore(store.name())
          .withTimeline(Identifiers.decode(conversation))
          .toException();
    }
  }
}
