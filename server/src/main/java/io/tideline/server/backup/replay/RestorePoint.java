package io.tideline.server.backup.replay;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.repository.Repository;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * The time that a restore goes back to, and the stores that it takes. Without a given time, that is
 * the newest one that the wanted stores have in common. Other stores' gaps do not count, and
 * whatever it leaves behind at the target gets a warning.
 *
 * @param stores the live ones among those that are wanted, by name
 */
public record RestorePoint(Replay replay, List<StoreDescriptor> stores) implements Closeable {

  /** Opens replays, of which one is open at a time. */
  public interface Replays {
    Replay at(long timeMillis) throws IOException;
  }

  /**
   * @param name of the wanted store; empty for all
   */
  public static RestorePoint at(long timeMillis, String name, Replays replays) throws IOException {
    Replay replay = replays.at(timeMillis);
    return new RestorePoint(
        replay,
        replay.catalog().storesByName().stream()
            .filter(store -> store.state() == StoreState.LIVE)
            .filter(store -> name.isEmpty() || store.name().equals(name))
            .toList());
  }

  /**
   * @param name of the wanted store; empty for all
   */
  public static RestorePoint newest(
      Repository repository, String name, Replays replays, Consumer<String> warnings)
      throws IOException {
    List<History> histories = History.all(repository);
    History history =
        histories.size() == 1 ? histories.getFirst() : choose(histories, name, replays);
    histories.stream()
        .filter(other -> !other.equals(history))
        .map(RestorePoint::describeOther)
        .forEach(warnings);
    RestorePoint newest = at(history.newestMillis(), name, replays);
    RestorePoint covered = newest.covered(history, name, replays, warnings);
    for (StoreDescriptor store : newest.stores) {
      if (covered.stores.stream().noneMatch(kept -> kept.storeId() == store.storeId())) {
        warnings.accept(
            "store %s is LEFT OUT, because %s"
                .formatted(
                    store.name(),
                    history.hasNothingOf(store.storeId())
                        ? "the newest backup lacks it: " + history.coverage(store.storeId()).gap()
                        : "it was not live at that time; restore it by itself"));
      }
    }
    return covered;
  }

  /** The only one with a wanted store. One that has restored stores supersedes those before it. */
  private static History choose(List<History> histories, String name, Replays replays)
      throws IOException {
    List<History> candidates = new ArrayList<>();
    for (History history : histories.reversed()) {
      try (RestorePoint point = at(history.newestMillis(), name, replays)) {
        if (!point.stores.isEmpty()) {
          candidates.addFirst(history);
        }
        if (point.stores.stream().anyMatch(store -> store.facts().hasRestore())) {
          break;
        }
      }
    }
    if (candidates.size() > 1) {
      throw new NotCoveredException(
          "the target has stores of several clusters with the same id, as after a loss of all disks."
              + " Choose one with --time; their newest times are "
              + candidates.stream().map(one -> Instant.ofEpochMilli(one.newestMillis())).toList());
    }
    return candidates.isEmpty() ? histories.getLast() : candidates.getFirst();
  }

  private static String describeOther(History other) {
    return "the target also has backups of another cluster with the same id; `--time %s` restores their newest state"
        .formatted(Instant.ofEpochMilli(other.newestMillis()));
  }

  /** Goes back until the log of every store reaches the time. The result takes this one's place. */
  private RestorePoint covered(
      History history, String name, Replays replays, Consumer<String> warnings) throws IOException {
    List<StoreDescriptor> kept =
        stores.stream().filter(store -> !history.hasNothingOf(store.storeId())).toList();
    if (kept.isEmpty()) {
      return this; // Their plans fail, and say why.
    }
    StoreDescriptor shortest =
        kept.stream()
            .min(Comparator.comparingLong(store -> history.newestMillis(store.storeId())))
            .orElseThrow();
    long timeMillis = history.newestMillis(shortest.storeId());
    if (timeMillis < replay.timeMillis()) {
      String gap = history.coverage(shortest.storeId()).gap();
      warnings.accept(
          ("later writes are missing, because the archive of store %s ends at %s%s. Other stores"
                  + " may reach %s if they are restored one by one")
              .formatted(
                  shortest.name(),
                  Instant.ofEpochMilli(timeMillis),
                  gap.isEmpty() ? "" : ": " + gap,
                  Instant.ofEpochMilli(replay.timeMillis())));
      close();
      return at(timeMillis, name, replays).covered(history, name, replays, warnings);
    }
    return new RestorePoint(replay, kept);
  }

  @Override
  public void close() throws IOException {
    replay.close();
  }
}
