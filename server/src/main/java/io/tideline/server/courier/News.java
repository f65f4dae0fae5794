package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.server.command.Command;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The conversations of a partition that have changed since the courier last looked.
 *
 * <p>Threading: safe for many threads.
 */
final class News {
  private static final int CONVERSATIONS_MAX = 10_000;

  /**
   * @param isComplete false if others may have changed too
   */
  record Taken(Set<ByteString> conversations, boolean isComplete) {}

  // Guarded by this.
  private Set<ByteString> conversations = new LinkedHashSet<>();
  private boolean isComplete = true;

  /** Notes a log entry. Returns whether it is the first news. */
  synchronized boolean add(List<Command> commands) {
    boolean wasEmpty = conversations.isEmpty();
    for (Command command : commands) {
      switch (command) {
        case Command.Append it -> add(it.timeline());
        case Command.FanOut it -> it.timelines().forEach(this::add);
        case Command.ReplaceEntry it -> add(it.timeline());
        case Command.UpdateFields it -> add(it.timeline());
        case Command.DeleteEntry it -> add(it.timeline());
        case Command.PutMeta it -> add(it.timeline());
        case Command.DeleteMeta it -> add(it.timeline());
        case Command.CommitCursors it -> it.moves().forEach(move -> add(move.timeline()));
        case Command.SetCursors it -> it.moves().forEach(move -> add(move.timeline()));
        case Command.RemoveCursors it -> it.timelines().forEach(this::add);
        case Command.Trim it -> add(it.timeline());
        case Command.DeleteTimeline it -> add(it.timeline());
        case Command.Load it -> it.pieces().forEach(piece -> add(piece.timeline()));
        case Command.WriteConversation(ConversationWrite it) when !it.hasSettle() ->
            add(it.getConversation().toByteArray());
        default -> {} // It changes no conversation.
      }
    }
    return wasEmpty && !conversations.isEmpty();
  }

  private void add(byte[] conversation) {
    if (conversations.size() < CONVERSATIONS_MAX) {
      conversations.add(UnsafeByteOperations.unsafeWrap(conversation));
    } else {
      isComplete = false;
    }
  }

  synchronized Taken take() {
    Taken taken = new Taken(conversations, isComplete);
    conversations = new LinkedHashSet<>();
    isComplete = true;
    return taken;
  }
}
