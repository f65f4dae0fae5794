package io.tideline.server.backup.repository;

import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.util.NoSuchElementException;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** What a test meets that reads a backup target while a node begins to write it. */
@NullMarked
public final class TargetFailures {

  /** The last two: the marker was not found, and the listing after that had the first files. */
  private static final Set<Kind> UNMARKED = Set.of(Kind.MISSING, Kind.FOREIGN, Kind.DAMAGED);

  private TargetFailures() {}

  /** Whether the marker, the first backup or the log's progress may not be there yet. */
  public static boolean isNotWrittenYet(Throwable failure) {
    return failure instanceof NoSuchElementException
        || (failure instanceof TargetException refusal && UNMARKED.contains(refusal.kind()));
  }
}
