package io.tideline.server.search.index;

import io.tideline.lsm.ReadView;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.server.health.Work;
import java.io.IOException;
import java.util.Optional;
import org.apache.lucene.util.IORunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sees to it that a replica gets the index that is wanted: begins a build when there is none, and
 * tries again after pauses when one fails. Nothing that goes wrong with a build touches the index
 * that answers meanwhile.
 *
 * <p>Threading: {@link #isLong} by any thread; the rest on the turns of its {@link PartitionIndex}.
 */
final class Rebuilds {

  /** Searches wait for a build until it is so old: enough for a small one. */
  private static final long WAIT_MILLIS = 250;

  /** Pause after the second failure in a row; doubled with each further one. */
  private static final long RETRY_MILLIS_MIN = 1_000;

  /** Comes to a quarter of an hour: a build that fails at its end has cost as much. */
  private static final int RETRY_DOUBLINGS_MAX = 10;

  /** After an index has served for so long, its next failure is the first. */
  private static final long FORGET_MILLIS = 600_000;

  private static final Logger LOG = LoggerFactory.getLogger(Rebuilds.class);

  private final long partitionId;
  private final String name;
  private final OpenIndex.Setting setting;
  private final NodeIndexes node;
  private final IndexHome home;

  private @Nullable IndexBuild build;
  private volatile long isLongAtMillis = Long.MAX_VALUE;

  /** The schema that the failures are of: another one is tried at once. */
  private @Nullable IndexSchema tried;

  private String failure = "";
  private int failuresInARow;
  private long retryAtMillis = Long.MIN_VALUE;
  private long forgottenAtMillis = Long.MAX_VALUE;

  Rebuilds(long partitionId, OpenIndex.Setting setting, IndexHome home) {
    this.partitionId = partitionId;
    this.name =
        (setting.kind() == IndexKind.INDEX_KIND_META ? "meta" : "message")
            + " index of partition "
            + partitionId;
    this.setting = setting;
    this.node = setting.node();
    this.home = home;
  }

  /** Null while none is under way. */
  @Nullable IndexBuild build() {
    return build;
  }

  /** Whether one is under way that searches do not wait for any more. */
  boolean isLong() {
    return node.nowMillis() >= isLongAtMillis;
  }

  /** Why the wanted index is not being built; empty if it is, or is there. */
  String failure() {
    return failure;
  }

  /** Begins or gives up a build, as the wanted schema asks. */
  void adjust(IndexSchema wanted) {
    Throwable elsewhere = build == null ? null : build.index().failure();
    if (elsewhere != null) {
      failed(elsewhere);
    }
    if (!wanted.equals(tried)) {
      close();
      tried = wanted;
      forgetFailures();
      failuresInARow = 0;
      retryAtMillis = Long.MIN_VALUE;
    }
    StoredIndex stored = home.stored();
    if (stored != null && stored.commit().schema().equals(wanted)) {
      failure = "";
      forgetFailures();
      forgottenAtMillis = Math.min(forgottenAtMillis, node.nowMillis() + FORGET_MILLIS);
    } else if (build == null && node.nowMillis() >= retryAtMillis) {
      begin(wanted);
    }
  }

  private void begin(IndexSchema schema) {
    long room = roomBytes();
    failure = room > 0 ? "" : "its disk is too full; free more than " + -room + " bytes";
    if (room <= 0) {
      noteFailure();
    } else {
      guarded(
          () -> {
            Commit empty = Commit.empty(partitionId, 0, schema);
            build =
                new IndexBuild(setting.kind(), new OpenIndex(setting, home.create(), empty, true));
            isLongAtMillis = node.nowMillis() + WAIT_MILLIS;
          });
    }
  }

  private long roomBytes() {
    return node.roomBytes(setting.engine().directory());
  }

  void apply(IndexFeed.Batch batch) {
    IndexBuild building = build;
    if (building != null) {
      guarded(
          () -> {
            for (Change change : batch.changes()) {
              building.apply(change);
            }
          });
    }
  }

  /**
   * Reads the next slice of the build.
   *
   * @param rows show the batches that were applied, and no others
   * @return the index once it is complete and committed; it is the caller's then
   */
  Optional<OpenIndex> advance(ReadView rows) {
    IndexBuild building = build;
    try {
      if (roomBytes() < 0) {
        throw new IOException("its disk has no room for it");
      }
      if (building == null || !building.advance(rows)) {
        return Optional.empty();
      }
      building.index().reached(rows.state().position().index());
      home.commit(building.index());
    } catch (IOException | RuntimeException e) {
      failed(e);
      return Optional.empty();
    }
    end();
    forgetFailures();
    if (building.timelinesBuilt() > 0) {
      node.count(NodeIndexes.Event.REBUILD);
      LOG.info("the {} is built, of {} timelines", name, building.timelinesBuilt());
    }
    return Optional.of(building.index());
  }

  /** As {@link OpenIndex#writeOut}. */
  void writeOut() {
    if (build != null) {
      guarded(build.index()::writeOut);
    }
  }

  /** Gives up the build if a step of it fails. */
  void guarded(IORunnable step) {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      failed(e);
    }
  }

  /** Gives up the build, if there is one; the next begins after a pause. */
  void failed(Throwable cause) {
    close();
    long now = node.nowMillis();
    failuresInARow = now >= forgottenAtMillis ? 1 : failuresInARow + 1;
    long pause =
        failuresInARow == 1
            ? 0
            : RETRY_MILLIS_MIN << Math.min(failuresInARow - 2, RETRY_DOUBLINGS_MAX);
    retryAtMillis = now + pause;
    forgottenAtMillis = Long.MAX_VALUE;
    failure = cause.toString();
    noteFailure();
    node.count(NodeIndexes.Event.FAILURE);
    LOG.error("the {} has failed and is built again in {} ms", name, pause, cause);
  }

  private void noteFailure() {
    node.failing().failed(Work.INDEX_BUILD.of(name, this), failure, () -> true);
  }

  /** Tells health that the index is there, or is no longer wanted. */
  void forgetFailures() {
    node.failing().ended(Work.INDEX_BUILD.of(name, this));
  }

  /** Gives up the build, if there is one, and deletes its files. */
  void close() {
    IndexBuild building = build;
    end();
    if (building != null) {
      building.index().close();
      try {
        IndexFiles.delete(building.index().directory());
      } catch (IOException e) {
        LOG.warn("{} is deleted at the next start", building.index().directory(), e);
      }
    }
  }

  private void end() {
    build = null;
    isLongAtMillis = Long.MAX_VALUE;
  }
}
