package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The conversations of a node that have changed since the courier last looked. A change is
 * <em>prompt</em> if it may not wait for the end of {@link Intake}'s window.
 *
 * <p>Threading: safe for many threads.
 */
final class News {
  /** Of one source. Its walk finds the others. */
  private static final int CONVERSATIONS_MAX = 10_000;

  /** So many are all prompt: {@link Residents} must have room for them at the same time. */
  static final int CROWD_CONVERSATIONS = 1_000;

  enum Waiting {
    NOTHING,
    FOR_THE_WINDOW,
    PROMPT
  }

  /**
   * @param isComplete false if others may have changed too
   */
  record Taken(Source source, Set<ByteString> conversations, boolean isComplete) {}

  // Guarded by this.
  /** How many writes each conversation has had. */
  private final Map<Source, Map<ByteString, Integer>> all = new LinkedHashMap<>();

  private final Map<Source, Set<ByteString>> prompt = new LinkedHashMap<>();
  private int conversationCount;
  private long writeCount;

  /** Notes a log entry. Returns whether that has changed {@link #waiting}. */
  synchronized boolean add(Source source, List<Command> commands) {
    Waiting before = waiting();
    for (Command command : commands) {
      if (!(command instanceof Command.Deliver)) {
        boolean mayWait =
            command instanceof Command.Append || command instanceof Command.CommitCursors;
        CommandTraits.forEachWrite(
            command,
            (timeline, _) -> add(source, UnsafeByteOperations.unsafeWrap(timeline), mayWait));
      }
    }
    return waiting() != before;
  }

  private void add(Source source, ByteString conversation, boolean mayWait) {
    writeCount++;
    Map<ByteString, Integer> counts = all.computeIfAbsent(source, _ -> new LinkedHashMap<>());
    if (counts.size() == CONVERSATIONS_MAX) {
      return;
    }
    int writes = counts.merge(conversation, 1, Integer::sum);
    conversationCount += writes == 1 ? 1 : 0;
    if (!mayWait || writes > source.route.waitingWritesMax()) {
      prompt.computeIfAbsent(source, _ -> new LinkedHashSet<>()).add(conversation);
    }
  }

  synchronized Waiting waiting() {
    if (conversationCount == 0) {
      return Waiting.NOTHING;
    }
    return prompt.isEmpty() && !isCrowd() ? Waiting.FOR_THE_WINDOW : Waiting.PROMPT;
  }

  private boolean isCrowd() {
    return conversationCount >= CROWD_CONVERSATIONS;
  }

  synchronized boolean has(Source source, ByteString conversation) {
    return all.getOrDefault(source, Map.of()).containsKey(conversation);
  }

  /** How many writes have been noted since the last call. */
  synchronized long takeWriteCount() {
    long count = writeCount;
    writeCount = 0;
    return count;
  }

  synchronized List<Taken> takeAll() {
    List<Taken> taken =
        all.entrySet().stream()
            .map(
                it ->
                    new Taken(
                        it.getKey(),
                        it.getValue().keySet(),
                        it.getValue().size() < CONVERSATIONS_MAX))
            .toList();
    all.clear();
    prompt.clear();
    conversationCount = 0;
    return taken;
  }

  synchronized List<Taken> takePrompt() {
    if (isCrowd()) {
      return takeAll();
    }
    List<Taken> taken =
        prompt.entrySet().stream().map(it -> new Taken(it.getKey(), it.getValue(), true)).toList();
    for (Taken some : taken) {
      Objects.requireNonNull(all.get(some.source)).keySet().removeAll(some.conversations);
      conversationCount -= some.conversations.size();
    }
    prompt.clear();
    return taken;
  }
}
