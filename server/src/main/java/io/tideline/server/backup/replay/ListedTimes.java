package io.tideline.server.backup.replay;

import io.tideline.manager.StoreDescriptor;
import io.tideline.server.backup.repository.ArchivedLog;
import io.tideline.server.backup.repository.BackupListing;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.Verification.Problem;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that intact objects also fit together. For each backup, it plans a restore to the first
 * and to the last time that rests on it, and looks for holes in the log that the plans need.
 */
final class ListedTimes {

  private final Repository repository;
  private final RestorePoint.Replays replays;

  ListedTimes(Repository repository, RestorePoint.Replays replays) {
    this.repository = repository;
    this.replays = replays;
  }

  List<Problem> problems() throws IOException {
    List<BackupListing.Backup> backups = BackupListing.of(repository).backups();
    List<Problem> problems = new ArrayList<>();
    for (int i = 0; i < backups.size(); i++) {
      BackupListing.Backup backup = backups.get(i);
      long nextMillis = i + 1 < backups.size() ? backups.get(i + 1).timeMillis() : Long.MAX_VALUE;
      long lastMillis = Math.min(backup.throughMillis(), nextMillis - 1);
      Optional<Problem> problem = check(backup, backup.timeMillis());
      if (problem.isEmpty() && lastMillis > backup.timeMillis()) {
        problem = check(backup, lastMillis);
      }
      // A prune may have deleted it meanwhile.
      if (problem.isPresent() && repository.backupIds().contains(backup.id())) {
        problems.add(problem.get());
      }
    }
    return problems;
  }

  private Optional<Problem> check(BackupListing.Backup backup, long timeMillis) throws IOException {
    try (RestorePoint point =
        RestorePoint.at(timeMillis, RestorePoint.Wanted.ALL, replays, _ -> {})) {
      Set<Long> checked = new HashSet<>();
      for (StoreDescriptor store : point.stores()) {
        for (Replay.Part part : point.replay().plan(store.storeId()).parts()) {
          requireLog(part.node(), checked);
        }
      }
      return Optional.empty();
    } catch (NotCoveredException e) {
      return Optional.of(problem(backup, timeMillis, Kind.MISSING, e));
    } catch (TargetException e) {
      if (e.kind() != Kind.MISSING && e.kind() != Kind.DAMAGED) {
        throw e;
      }
      return Optional.of(problem(backup, timeMillis, e.kind(), e));
    }
  }

  private void requireLog(Ancestry.Node node, Set<Long> checked) throws IOException {
    if (!checked.add(node.id())) {
      return;
    }
    long reached =
        node.snapshot != null ? node.snapshot.getIndex() : node.lineage.getFirstIndex() - 1;
    if (reached < node.endIndex) {
      reached = ArchivedLog.reach(repository.log().chunks(node.id()), reached);
    }
    if (reached < node.endIndex) {
      throw new TargetException(
          Kind.MISSING, "the log of partition " + node.id() + " lacks entry " + (reached + 1));
    }
    for (Ancestry.Node parent : node.parents) {
      requireLog(parent, checked);
    }
  }

  private static Problem problem(
      BackupListing.Backup backup, long timeMillis, Kind kind, IOException cause) {
    return new Problem(
        "backups/" + backup.id(),
        kind,
        Instant.ofEpochMilli(timeMillis)
            + " is listed, but cannot be restored: "
            + cause.getMessage(),
        timeMillis == backup.timeMillis() ? List.of(backup.id()) : List.of());
  }
}
