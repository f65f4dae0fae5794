package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.CpuClock;
import io.tideline.lab.bench.peers.Callers;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.function.Function;

/** One way to call a messenger: a client library, or plain HTTP. Threading: confined. */
interface ClientPath extends Closeable {

  /** The events that a sync asks for, in the programs of {@link ClientProcess} too. */
  int PAGE_SIZE = 1_000;

  /** A write answers with its id, and a read with the texts of its messages. */
  enum Call {
    SEND,
    MARK,
    SYNC,
    PAGE,
    LIST,
    SEARCH;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The arguments of a call, of which each kind uses some.
   *
   * @param position in Base64 for URLs, without padding
   */
  record Item(String user, String conversation, long id, String text, String position) {}

  /** The sums over a turn's calls, and their answers in the order of the items. */
  record Done(double clientMicros, double millis, List<List<String>> answers) {}

  /** Makes one call for each item, so many at once. */
  Done run(Call call, int callers, List<Item> items) throws IOException, InterruptedException;

  /** A turn of blocking callers in this process. */
  static Done runHere(
      Callers threads, int callers, List<Item> items, Function<Item, List<String>> call)
      throws InterruptedException {
    List<List<String>> answers = new ArrayList<>(Collections.nCopies(items.size(), List.of()));
    CpuClock cpu = new CpuClock();
    long before = cpu.processNanos();
    double meanMicros =
        threads
            .run(
                OptionalInt.of(callers),
                items.size(),
                Callers.UNTIL_DONE,
                index -> answers.set((int) index, call.apply(items.get((int) index))))
            .latencyMicros()
            .getMean();
    return new Done((cpu.processNanos() - before) / 1e3, meanMicros / 1e3 * items.size(), answers);
  }
}
