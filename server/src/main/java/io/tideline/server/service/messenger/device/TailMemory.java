package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import java.lang.ref.WeakReference;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one pull of a tail leaves to the next, so that it repeats less.
 *
 * <p>Threading: confined to the tail's one read at a time.
 */
final class TailMemory {
  /** As in {@link Pull#tellCursors}. */
  final Set<Hint> toldCursors = new HashSet<>();

  private ByteString position = ByteString.EMPTY;
  private long passedHint;
  private Supplier<Position.@Nullable Parsed> parsed = () -> null;

  /**
   * Only a tail with large groups has room for its parsed position. Any other finds it again while
   * it is busy, and loses it to the next garbage collection.
   */
  void keep(Position.Parsed reached, long passed) {
    position = reached.bytes();
    passedHint = passed;
    parsed = reached.followed().isEmpty() ? new WeakReference<>(reached)::get : () -> reached;
  }

  Position.@Nullable Parsed parsed() {
    return parsed.get();
  }

  /** 0 if the last pull has not moved the tail to its position, because it was not sent. */
  long passedHintAt(ByteString present) {
    return position.equals(present) ? passedHint : 0;
  }
}
