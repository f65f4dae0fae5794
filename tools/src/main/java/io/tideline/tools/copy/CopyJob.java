package io.tideline.tools.copy;

import io.tideline.client.ConversationExpiry;
import io.tideline.client.ConversationHistory;
import io.tideline.client.Identifier;
import io.tideline.client.LoadResult;
import io.tideline.client.Reaction;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelinePiece;
import io.tideline.client.Value;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.dump.ClusterFloor;
import io.tideline.tools.dump.ClusterSource;
import io.tideline.tools.dump.OrderedReads;
import io.tideline.tools.dump.PieceBatches;
import io.tideline.tools.dump.StoreItem;
import io.tideline.tools.dump.StoreSource;
import io.tideline.tools.dump.TtlQueue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a target equal to its source. Nothing is written before all of the target has been checked,
 * so the differences wait in memory until then. If they are too many, both stores are read again.
 *
 * <p>Threading: confined.
 */
final class CopyJob {

  /** Of the source's timelines and entries, and of those that were written. */
  record Counts(
      long timelines, long entries, long changedTimelines, long writtenEntries, long leftOut) {}

  /** The differences of a last catch-up fit, and this fits into the command's heap. */
  private static final long HELD_BYTES_MAX = 16 << 20;

  /** About what an entry, a cursor or a piece takes in memory beside its message. */
  private static final int ITEM_BYTES = 256;

  private final Source source;
  private final TidelineClient client;
  private final StoreInfo target;
  private final List<Value> prefix;
  private final Ancestry ancestry;
  private final Consumer<String> warnings;
  private final List<TimelinePiece> held = new ArrayList<>();
  private long heldBytes;

  CopyJob(
      Source source,
      TidelineClient client,
      StoreInfo target,
      List<Value> prefix,
      Ancestry ancestry,
      Consumer<String> warnings) {
    this.warnings = warnings;
    this.source = source;
    this.client = client;
    this.target = target;
    this.prefix = prefix;
    this.ancestry = ancestry;
  }

  Counts run(Progress progress) throws IOException {
    ClusterFloor.require(client, target.name(), "the target");
    try (StoreSource from = source.read(prefix, target);
        StoreSource to = readTarget()) {
      Differences differences = new Differences(from, to, ancestry, progress);
      while (!differences.isTargetChecked()) {
        differences.next(this::hold);
      }
      ancestry.checkRelated();
      differences.erased().removeFrom(client, target.name(), warnings);
      if (heldBytes <= HELD_BYTES_MAX && !differences.erased().hasReusedNames()) {
        return write(differences);
      }
    }
    held.clear();
    heldBytes = 0;
    try (StoreSource from = source.read(prefix, target);
        StoreSource to = readTarget()) {
      Differences again = new Differences(from, to, ancestry, progress);
      Counts counts = write(again);
      again.erased().removeFrom(client, target.name(), warnings);
      return again.erased().hasReusedNames() ? run(progress) : counts;
    }
  }

  private StoreSource readTarget() {
    return new ClusterSource(client, target, prefix, null);
  }

  private void hold(TimelinePiece piece) {
    heldBytes += bytes(piece);
    if (heldBytes <= HELD_BYTES_MAX) {
      held.add(piece);
    } else {
      held.clear();
    }
  }

  /** An estimate of the memory that a piece takes. */
  private static long bytes(TimelinePiece piece) {
    long items = 1L + piece.entries().size() + piece.deletedIds().size() + piece.cursors().size();
    return items * ITEM_BYTES
        + piece.entries().stream().mapToLong(entry -> entry.message().encodedBytes()).sum()
        + piece.meta().map(meta -> meta.fields().encodedBytes()).orElse(0);
  }

  private Counts write(Differences rest) throws IOException {
    PieceBatches batches = new PieceBatches(client, target.name());
    Optional<ConversationHistory> conversations = source.conversations();
    if (conversations.isPresent()) {
      writeWithExtras(rest, conversations.get(), batches);
      copyReactions(conversations.get(), batches);
      copyTtls(conversations.get(), batches);
    } else {
      drain(rest, batches::add);
    }
    LoadResult result = batches.flush();
    return new Counts(
        rest.timelineCount(),
        rest.entryCount(),
        rest.changedCount(),
        result.writtenCount(),
        result.leftOutEntryCount() + result.leftOutCursorCount());
  }

  private void drain(Differences rest, Consumer<TimelinePiece> writer) throws IOException {
    held.forEach(writer);
    held.clear();
    while (rest.hasNext()) {
      rest.next(writer);
    }
  }

  private void writeWithExtras(Differences rest, ConversationHistory from, PieceBatches batches)
      throws IOException {
    try (OrderedReads<WithExtras> reads = new OrderedReads<>()) {
      drain(
          rest,
          piece -> {
            reads.add(() -> WithExtras.read(from, piece), bytes(piece));
            while (reads.isFull()) {
              reads.take().addTo(batches);
            }
          });
      while (!reads.isEmpty()) {
        reads.take().addTo(batches);
      }
    }
  }

  private record WithExtras(TimelinePiece piece, StoreItem.Entries page) {
    static WithExtras read(ConversationHistory from, TimelinePiece piece) {
      return new WithExtras(piece, StoreItem.Entries.of(from, piece.timeline(), piece.entries()));
    }

    void addTo(PieceBatches batches) {
      batches.add(piece.withEntries(page.entries()), page.extras());
    }
  }

  private void copyReactions(ConversationHistory from, PieceBatches batches) {
    ConversationHistory to = client.history().conversations(target.name());
    // The source lists no conversation whose last reactions are gone.
    Set<Identifier> conversations = new TreeSet<>();
    from.withReactions(prefix).forEach(conversations::add);
    to.withReactions(prefix).forEach(conversations::add);
    for (Identifier conversation : conversations) {
      Iterator<Reaction> present = to.reactions(conversation).iterator();
      Reaction copied = nextOf(present);
      for (Reaction wanted : from.reactions(conversation)) {
        while (copied != null
            && !copied.equals(wanted)
            && Reaction.ORDER.compare(copied, wanted) <= 0) {
          batches.changeReaction(conversation, copied, false);
          copied = nextOf(present);
        }

        if (wanted.equals(copied)) {
          copied = nextOf(present);
        } else {
          batches.changeReaction(conversation, wanted, true);
        }
      }

      for (; copied != null; copied = nextOf(present)) {
        batches.changeReaction(conversation, copied, false);
      }
    }
  }

  private static @Nullable Reaction nextOf(Iterator<Reaction> listing) {
    return listing.hasNext() ? listing.next() : null;
  }

  private void copyTtls(ConversationHistory from, PieceBatches batches) {
    ConversationHistory to = client.history().conversations(target.name());
    boolean isInUse = to.hasEverDelivered();
    BiConsumer<StoreItem.Ttl, StoreItem.Ttl> change =
        (present, wanted) -> {
          if (isInUse && !present.equals(wanted)) {
            throw ancestry.ttlDiffers(wanted.timeline());
          }
          batches.changeTtl(present, wanted);
        };
    TtlQueue copied = new TtlQueue(to, prefix);
    Consumer<StoreItem.Ttl> remove =
        ended -> change.accept(ended, StoreItem.Ttl.none(ended.timeline()));
    for (ConversationExpiry wanted : from.expiries(prefix)) {
      Identifier next = wanted.conversation();
      copied.drainWhile(conversation -> conversation.compareTo(next) < 0, remove);
      change.accept(
          Objects.requireNonNullElse(copied.pollIf(next::equals), StoreItem.Ttl.none(next)),
          StoreItem.Ttl.of(wanted));
    }
    copied.drainWhile(_ -> true, remove);
  }
}
