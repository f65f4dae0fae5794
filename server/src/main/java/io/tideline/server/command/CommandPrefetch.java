package io.tideline.server.command;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.UnreadableException;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.server.receipt.FetchedReceipts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings into the caches what commands will read. It rehearses their {@linkplain CommandPart parts}
 * in parallel and drops the results, so it needs no list of what each command reads.
 *
 * <p>Apply uses it once an entry needs a slow disk. A leader also uses it before it proposes a
 * write, but only where that is likely to pay: a rehearsal costs as much as to apply the write.
 *
 * <p>Threading: safe for many threads, but {@link #fetchFrom} is the apply thread's.
 */
public final class CommandPrefetch {
  private static final Logger LOG = LoggerFactory.getLogger(CommandPrefetch.class);

  /** So many parts are checked after a slow read. That takes about as long as one seek. */
  private static final int CHECKS = 2_000;

  /** Many times a disk's queue, and few enough that their blocks stay until they are applied. */
  private static final int AHEAD_PARTS = 256;

  private static final int AHEAD_BYTES = 1 << 20;

  /** The entries of the partition's log, committed or not. */
  public interface Log {
    /** Empty for an entry without commands; null if there is no such entry. */
    byte @Nullable [] payload(long index) throws IOException;
  }

  /** Applies a part to the present state, and drops the result. */
  interface Rehearsal {
    /**
     * @param entry that has the part; null before it is proposed
     * @param fetched shared by the parts that are rehearsed together
     */
    void run(CommandPart part, @Nullable CommandBatch entry, FetchedReceipts fetched)
        throws IOException;
  }

  private record Logged(CommandPart part, CommandBatch entry) {}

  private final Rehearsal rehearsal;
  private final BooleanSupplier hasColdRows;
  private final AtomicInteger checksLeft = new AtomicInteger();
  private volatile Log log = _ -> null;

  /** The last entry that was fetched ahead of its turn. */
  private long fetchedIndex;

  CommandPrefetch(Rehearsal rehearsal, BooleanSupplier hasColdRows) {
    this.rehearsal = rehearsal;
    this.hasColdRows = hasColdRows;
  }

  /**
   * Lets apply fetch for later entries too. A single entry may be too small to fill a disk's queue.
   */
  public void lookAheadIn(Log entries) {
    log = entries;
  }

  /** Whether a write may need a slow disk, and lacks something in memory. Never waits. */
  public boolean isWorthFetching(List<Command> commands) {
    if (checksLeft.get() <= 0 && !mayReadColdRows(commands)) {
      return false;
    }
    List<CommandPart> parts = CommandPart.of(commands);
    if (parts.size() > Prefetch.READS_MAX) {
      return true; // Too much work for a thread that may be the network's.
    }
    FetchedReceipts fetched = new FetchedReceipts();
    try {
      return new MemoryOnly()
          .call(
              () -> {
                for (CommandPart part : parts) {
                  rehearsal.run(part, null, fetched);
                }
                noteFast(parts);
                return false;
              });
    } catch (MemoryOnly.Miss needsAFile) {
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.debug("a rehearsal has failed with {}; apply decides", e.getClass().getName());
      return false;
    }
  }

  /** Whether a write may need cold storage, which the partition's other writes can do without. */
  public boolean mayReadColdRows(List<Command> commands) {
    if (hasColdRows.getAsBoolean()) {
      for (Command command : commands) {
        if (CommandTraits.of(command).contains(CommandTraits.Trait.READS_ROWS)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Fetches for a write that is not in the log yet. Returns why a file could not be read. */
  public Optional<UnreadableException> fetch(List<CommandPart> parts) {
    FetchedReceipts fetched = new FetchedReceipts();
    Prefetch.Outcome<CommandPart> outcome =
        Prefetch.all(parts, part -> rehearsal.run(part, null, fetched));
    if (outcome.slow().isEmpty()) {
      noteFast(parts);
    }
    outcome.slow().forEach(this::noteSlow);
    return outcome.failure() instanceof UnreadableException e ? Optional.of(e) : Optional.empty();
  }

  /** Fetches for the entry that is to be applied now, and for some after it. */
  void fetchFrom(long index, CommandBatch entry) {
    List<Logged> parts = new ArrayList<>();
    add(entry, parts);
    if (index > fetchedIndex) {
      addAfter(index, parts);
    }
    FetchedReceipts fetched = new FetchedReceipts();
    Prefetch.all(parts, one -> rehearsal.run(one.part, one.entry, fetched))
        .slow()
        .forEach(one -> noteSlow(one.part));
  }

  private void addAfter(long index, List<Logged> parts) {
    fetchedIndex = index;
    long bytes = 0;
    try {
      while (Math.max(parts.size(), fetchedIndex - index) < AHEAD_PARTS
          && bytes < AHEAD_BYTES
          && log.payload(fetchedIndex + 1) instanceof byte[] payload) {
        fetchedIndex++;
        bytes += payload.length;
        if (payload.length > 0) {
          add(CommandFormat.decode(payload), parts);
        }
      }
    } catch (IOException e) {
      LOG.debug("an entry after {} cannot be read; its own turn will tell", index, e);
    }
  }

  private static void add(CommandBatch entry, List<Logged> parts) {
    CommandPart.of(entry.commands()).forEach(part -> parts.add(new Logged(part, entry)));
  }

  private void noteFast(List<CommandPart> parts) {
    checksLeft.updateAndGet(left -> Math.max(0, left - parts.size()));
  }

  /** An edit of a cold row says nothing about other writes. */
  private void noteSlow(CommandPart part) {
    if (!mayReadColdRows(List.of(part.command()))) {
      checksLeft.set(CHECKS);
    }
  }
}
