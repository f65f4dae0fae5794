package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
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
      if (!(command instanceof Command.Deliver)) {
        CommandTraits.forEachWrite(command, (timeline, _) -> add(timeline));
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
