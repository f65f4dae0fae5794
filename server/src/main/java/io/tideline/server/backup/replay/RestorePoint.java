package io.tideline.server.backup.replay;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.RestoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.repository.Repository;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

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
   * The stores that a restore asks for.
   *
   * @param name of one; empty for all
   * @param withTargets whether its inbox and membership stores come with it
   */
  public record Wanted(String name, boolean withTargets) {

    public static final Wanted ALL = new Wanted("", false);

    private boolean includes(StoreDescriptor store, CatalogImage catalog) {
      return name.isEmpty()
          || store.name().equals(name)
          || (withTargets
              && catalog
                  .find(name)
                  .map(StoreDescriptor::deliveryTargets)
                  .orElse(List.of())
                  .contains(store.name()));
    }
  }

  /** Of all stores, it leaves out those that the time's backup could not read. */
  public static RestorePoint at(
      long timeMillis, Wanted wanted, Replays replays, Consumer<String> warnings)
      throws IOException {
    Replay replay = replays.at(timeMillis);
    List<StoreDescriptor> stores = new ArrayList<>();
    for (StoreDescriptor store : replay.catalog().storesByName()) {
      if (store.state() == StoreState.LIVE && wanted.includes(store, replay.catalog())) {
        OptionalLong last =
            wanted.equals(Wanted.ALL) ? replay.lastTimeOfFailed(store) : OptionalLong.empty();
        if (last.isEmpty()) {
          stores.add(store);
        } else {
          warnings.accept(
              "store %s is LEFT OUT, because the backup could not read it; restore it by itself"
                  .formatted(store.name()));
        }
      }
    }
    return new RestorePoint(replay, stores);
  }

  public static RestorePoint newest(
      Repository repository, Wanted wanted, Replays replays, Consumer<String> warnings)
      throws IOException {
    List<History> histories = History.all(repository);
    History history =
        histories.size() == 1 ? histories.getFirst() : choose(histories, wanted, replays);
    histories.stream()
        .filter(other -> !other.equals(history))
        .map(RestorePoint::describeOther)
        .forEach(warnings);
    RestorePoint newest = at(history.newestMillis(), wanted, replays, warnings);
    for (StoreDescriptor store : newest.stores) {
      long lastMillis = newest.replay.lastTimeOfFailed(store).orElse(0);
      if (lastMillis != 0) {
        warnings.accept(
            "later writes are missing, because backups could not read store %s after %s"
                .formatted(store.name(), Instant.ofEpochMilli(lastMillis)));
        newest.close();
        return at(lastMillis, wanted, replays, warnings);
      }
    }
    RestorePoint covered =
        newest.beforeRestores(history, wanted, replays).covered(history, wanted, replays, warnings);
    for (StoreDescriptor store : newest.stores) {
      if (covered.stores.stream().anyMatch(kept -> kept.storeId() == store.storeId())) {
        continue;
      }
      if (history.hasNothingOf(store.storeId())
          && covered.stores.stream().anyMatch(kept -> kept.name().equals(store.name()))) {
        warnings.accept(
            ("later writes are missing, because no backup has followed the restore of store %s."
                    + " It returns as it was before that restore, at %s")
                .formatted(store.name(), Instant.ofEpochMilli(covered.replay.timeMillis())));
      } else {
        warnings.accept(
            "store %s is LEFT OUT, because %s".formatted(store.name(), whyLeftOut(store, history)));
      }
    }
    return covered;
  }

  private static String whyLeftOut(StoreDescriptor store, History history) {
    if (!history.hasNothingOf(store.storeId())) {
      return "it was not live at that time; restore it by itself";
    }
    RestoreRecord origin = store.facts().getRestore();
    if (origin.getRestoredFromCount() > 0 && origin.getEndTimeMs() > history.last().getTimeMs()) {
      return ("it was restored from store %s at %s, and no backup has followed. Repeat that restore"
              + " if you need it; later writes to it are not in this target")
          .formatted(origin.getRestoredFrom(0), Instant.ofEpochMilli(origin.getEndTimeMs()));
    }
    return "the newest backup lacks it: " + history.coverage(store.storeId()).gap();
  }

  /** The only one with a wanted store. One that has restored stores supersedes those before it. */
  private static History choose(List<History> histories, Wanted wanted, Replays replays)
      throws IOException {
    List<History> candidates = new ArrayList<>();
    for (History history : histories.reversed()) {
      try (RestorePoint point = at(history.newestMillis(), wanted, replays, _ -> {})) {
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

  /**
   * The target has nothing of a restored store until the next backup. If that store has taken
   * another's name, this goes back to when the other had it. The result takes this one's place.
   */
  private RestorePoint beforeRestores(History history, Wanted wanted, Replays replays)
      throws IOException {
    long timeMillis = replay.timeMillis();
    long backupMillis = history.last().getTimeMs();
    // Only those that were restored under their own names can have had a predecessor.
    List<StoreDescriptor> heirs =
        stores.stream()
            .filter(store -> history.hasNothingOf(store.storeId()))
            .filter(
                store -> store.facts().getRestore().getRestoredFromList().contains(store.name()))
            .toList();
    if (heirs.isEmpty() || timeMillis <= backupMillis) {
      return this;
    }
    long swapMillis =
        heirs.stream()
            .mapToLong(store -> store.facts().getRestore().getEndTimeMs())
            .min()
            .orElseThrow();
    close();
    // A predecessor that was purged by hand is gone before the swap, but the backup may have it.
    for (long earlier :
        List.of(Math.clamp(swapMillis - 1, backupMillis, timeMillis), backupMillis)) {
      RestorePoint point = at(earlier, wanted, replays, _ -> {});
      Set<String> names =
          point.stores.stream()
              .filter(store -> !history.hasNothingOf(store.storeId()))
              .map(StoreDescriptor::name)
              .collect(Collectors.toSet());
      if (heirs.stream().anyMatch(store -> names.contains(store.name()))) {
        return point;
      }
      point.close();
    }
    return at(timeMillis, wanted, replays, _ -> {});
  }

  /** Goes back until the log of every store reaches the time. The result takes this one's place. */
  private RestorePoint covered(
      History history, Wanted wanted, Replays replays, Consumer<String> warnings)
      throws IOException {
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
      return at(timeMillis, wanted, replays, _ -> {}).covered(history, wanted, replays, warnings);
    }
    return new RestorePoint(replay, kept);
  }

  @Override
  public void close() throws IOException {
    replay.close();
  }
}
