package io.tideline.server.backup.replay;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.repository.Repository;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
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
    for (History history : histories.reversed()) {
      RestorePoint point = at(history.newestMillis(), name, replays);
      if (!point.stores.isEmpty()) {
        histories.stream()
            .filter(other -> !other.equals(history))
            .map(RestorePoint::describeOther)
            .forEach(warnings);
        return point.covered(history, name, replays, warnings);
      }
      point.close();
    }
    return at(histories.getLast().newestMillis(), name, replays);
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
    for (StoreDescriptor store : stores) {
      if (history.hasNothingOf(store.storeId())) {
        warnings.accept(
            "store %s is LEFT OUT, because the newest backup lacks it: %s"
                .formatted(store.name(), history.coverage(store.storeId()).gap()));
      }
    }
    return new RestorePoint(replay, kept);
  }

  @Override
  public void close() throws IOException {
    replay.close();
  }
}
