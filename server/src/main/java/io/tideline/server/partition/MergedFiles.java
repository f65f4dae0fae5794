package io.tideline.server.partition;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.command.MergedPartition;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the files of a partition that takes the place of two neighbours, of links to theirs. They
 * get their name when they are complete, so a crash in between costs nothing but another attempt.
 *
 * <p>Threading: confined. Flushes wait for space on a full disk; an interrupt ends that.
 */
final class MergedFiles {

  /** Opens an engine in a directory of any name. */
  interface Opening {
    Engine open(Path directory) throws IOException;
  }

  /** Ends the name of a directory that is not complete yet. */
  private static final String SUFFIX = ".merging";

  /** Ends the name of one that an engine is still making. */
  private static final String BUILDING = ".building";

  private static final Pattern UNFINISHED =
      Pattern.compile("([1-9][0-9]{0,17})\\.merging(\\.building)?");

  private final FileSystem fileSystem;
  private final Path target;

  /**
   * @param target where the partition lives
   */
  MergedFiles(FileSystem fileSystem, Path target) {
    this.fileSystem = fileSystem;
    this.target = target;
  }

  /** What an attempt may have left beside a partition's directory. */
  static List<Path> unfinished(Path target) {
    return List.of(
        beside(target, SUFFIX), beside(target, SUFFIX + BUILDING), beside(target, BUILDING));
  }

  /** The partition to which the directory of an attempt belongs; empty for all other names. */
  static OptionalLong unfinishedId(String name) {
    Matcher matcher = UNFINISHED.matcher(name);
    return matcher.matches()
        ? OptionalLong.of(Long.parseLong(matcher.group(1)))
        : OptionalLong.empty();
  }

  private static Path beside(Path target, String suffix) {
    return target.resolveSibling(target.getFileName() + suffix);
  }

  /**
   * Returns when the files are there and durable.
   *
   * @param merged the partition to make
   * @param left sealed for that, as is {@code right}
   * @param boundary encoded identifier at which the right one starts
   * @return the term in which the partition's own log begins
   * @throws IOException if they cannot be made now
   */
  long make(
      PartitionDescriptor merged,
      PartitionReplica left,
      PartitionReplica right,
      byte[] boundary,
      Opening opening)
      throws IOException {
    Engine ofLeft = left.sealedEngine(merged.partitionId());
    Engine ofRight = right.sealedEngine(merged.partitionId());
    LogPosition joinedAt = MergedPartition.joinedAt(left.seal(), right.seal());
    if (fileSystem.exists(target)) {
      return joinedAt.term();
    }
    Path joined = beside(target, SUFFIX);
    try {
      MergedPartition.join(
          ofLeft,
          ofRight,
          boundary,
          new EnginePart(
              joined,
              KeyRange.between(merged.start(), merged.end()),
              joinedAt,
              ofLeft.appliedState().configuration()));
      LogPosition begin =
          complete(opening, joined, ofLeft, ofRight, boundary, merged.partitionId());
      left.indexes()
          .orElseThrow()
          .passOn(merged.partitionId(), joined, begin, right.indexes().orElseThrow());
    } catch (CorruptionException damage) {
      // The replica is repaired from the others once its own engine knows.
      if (damage.file().startsWith(joined)) {
        var _ = ofLeft.scrub();
        var _ = ofRight.scrub();
      } else {
        ofLeft.suspect(damage);
        ofRight.suspect(damage);
      }
      throw damage;
    }
    fileSystem.rename(joined, target);
    fileSystem.syncDirectory(Objects.requireNonNull(target.getParent()));
    return joinedAt.term();
  }

  /** Returns where the content ends. */
  private static LogPosition complete(
      Opening opening, Path joined, Engine ofLeft, Engine ofRight, byte[] boundary, long mergedId)
      throws IOException {
    try (Engine engine = opening.open(joined)) {
      MergedPartition.complete(engine, ofLeft, ofRight, boundary, mergedId);
      return engine.flush().get().position();
    } catch (ExecutionException e) {
      throw new IOException(joined + " was not flushed: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while " + joined + " was flushed");
    }
  }
}
