package io.tideline.server.replica;

import io.tideline.lsm.Engine;
import io.tideline.server.search.index.PartitionIndexes;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Where a replica's engine lives, so that it can be opened again when its content was replaced.
 *
 * @param directory of the engine
 * @param opening opens the engine there
 * @param room of the disk; null on the one with the log, which is the node's {@link Admission}'s
 * @param indexes follow the engine; null for the catalog
 */
public record EngineHome(
    Path directory, Opening opening, @Nullable DiskRoom room, @Nullable PartitionIndexes indexes) {

  /** On the disk with the log, without indexes. */
  public EngineHome(Path directory, Opening opening) {
    this(directory, opening, null, null);
  }

  /** The same with indexes. */
  public EngineHome with(PartitionIndexes following) {
    return new EngineHome(directory, opening, room, following);
  }

  /** Opens an engine. */
  public interface Opening {

    Engine open() throws IOException;
  }
}
