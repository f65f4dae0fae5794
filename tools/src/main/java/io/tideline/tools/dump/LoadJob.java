package io.tideline.tools.dump;

import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Loads a checked dump into its store.
 *
 * <p>Until the end, the store's option {@code loading} names the dump and counts the timelines that
 * are written. So the store tells that it is incomplete, and a load resumes from any machine.
 */
final class LoadJob {

  /** A checkpoint waits for every partition, and at most this much work is repeated. */
  private static final long CHECKPOINT_NANOS = Duration.ofSeconds(10).toNanos();

  /** Hexadecimal digits of the checksum that name a dump. */
  private static final int NAME_DIGITS = 16;

  private static final Pattern MARK = Pattern.compile("dump (\\w+), timelines done: (\\d{1,18})");

  private final TidelineClient client;
  private final ToolContext context;
  private final StoreInfo store;
  private final String checksum;
  private final ClusterSink sink;

  private long expiredCount;

  LoadJob(
      TidelineClient client,
      ToolContext context,
      StoreOptions source,
      StoreInfo store,
      String checksum) {
    this.client = client;
    this.context = context;
    this.store = store;
    this.checksum = checksum;
    this.sink = new ClusterSink(client, source, store);
  }

  /** The value of the option {@code loading}. */
  static String mark(String checksum, long timelinesDone) {
    return "dump " + checksum.substring(0, NAME_DIGITS) + ", timelines done: " + timelinesDone;
  }

  /** Empty unless the store is an unfinished load of that dump. */
  static OptionalLong timelinesDone(StoreInfo store, String checksum) {
    Matcher mark = MARK.matcher(store.options().loading());
    return mark.matches() && checksum.substring(0, NAME_DIGITS).equals(mark.group(1))
        ? OptionalLong.of(Long.parseLong(mark.group(2)))
        : OptionalLong.empty();
  }

  /**
   * @param skipped the number of timelines that an earlier run has written
   * @param entryCount of the whole dump
   */
  void run(DumpReader dump, long skipped, long entryCount) throws IOException {
    ItemCounts counts = new ItemCounts();
    long checkpointNanos = context.nanoClock().getAsLong();
    try (Progress progress = new Progress(context, "load", "entries")) {
      for (StoreItem item = dump.next(); item != null; item = dump.next()) {
        boolean begins = counts.add(item);
        countExpired(item);
        if (counts.timelines() <= skipped) {
          continue;
        }
        if (begins && context.nanoClock().getAsLong() - checkpointNanos >= CHECKPOINT_NANOS) {
          checkpoint(mark(checksum, counts.timelines() - 1));
          checkpointNanos = context.nanoClock().getAsLong();
        }
        sink.accept(item);
        progress.update(counts.entries(), (double) counts.entries() / Math.max(1, entryCount));
      }
    }
    if (!dump.checksum().equals(checksum)) {
      throw new BadDumpException("is not the dump that was checked", "Load again.");
    }
    checkpoint("");
  }

  private void countExpired(StoreItem item) {
    if (item instanceof StoreItem.Entries page && store.options().ttl().isPresent()) {
      Instant oldest = context.wallClock().instant().minus(store.options().ttl().get());
      expiredCount += page.entries().stream().filter(e -> e.appendTime().isBefore(oldest)).count();
    }
  }

  private void checkpoint(String mark) {
    sink.flush();
    client.stores().alter(store.name(), StoreAlteration.builder().loading(mark).build());
  }

  /** The dump's entries that are older than the store's TTL, by this machine's clock. */
  long expiredCount() {
    return expiredCount;
  }
}
