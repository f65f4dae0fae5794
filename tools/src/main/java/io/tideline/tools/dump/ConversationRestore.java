package io.tideline.tools.dump;

import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import com.google.common.hash.Hashing;
import io.tideline.client.ConversationExpiry;
import io.tideline.client.ConversationHistory;
import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.InPlaceRestore;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelinePiece;
import io.tideline.client.Value;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.dump.Readback.Backup;
import io.tideline.tools.dump.Readback.Limits;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Puts the messages of one conversation back as a backup has them. Later messages stay.
 *
 * <p>The conversation is restored into a scratch store, which also gets the later messages. Only
 * then is the live one cleared, and loaded from there. So a run that ends anywhere can be repeated.
 */
public final class ConversationRestore {

  /** What is left of a store's name beside the suffix. */
  private static final int NAME_CHARS_MAX = 45;

  /** The annotation of a scratch store that was given the later messages before the clearing. */
  private static final String HAS_LATER = "tideline.has_later_messages";

  /** The annotation with the scratch store's {@link Backup}. A run of version 0.6 has left none. */
  private static final String BACKUP = "tideline.backup";

  private final TidelineClient client;
  private final String store;
  private final Identifier conversation;
  private final String scratch;
  private final InPlaceRestore steps;

  /**
   * @param readback what the conversation has now
   * @param isResumed whether an earlier run had chosen the backup
   * @param leftOut entries that the store no longer takes, since an earlier TTL has expired their
   *     times
   * @param lacksLater whether an earlier run's scratch store, with the later messages, was purged
   * @param isClosed whether it was closed or dissolved, which a restore does not undo
   */
  public record Result(
      Readback readback, boolean isResumed, long leftOut, boolean lacksLater, boolean isClosed) {}

  /** Restores the conversation into a new store. */
  public interface Restorer {
    /** The new store gets no TTL. Returns the options that the backup's store had. */
    StoreOptions restoreAs(String name);
  }

  public ConversationRestore(TidelineClient client, String store, Identifier conversation) {
    this.client = client;
    this.store = store;
    this.conversation = conversation;
    this.scratch =
        "%s_in_place_%s"
            .formatted(
                store.substring(0, Math.min(store.length(), NAME_CHARS_MAX)),
                Hashing.crc32c().hashUnencodedChars(store + "/" + conversation));
    this.steps = client.history().conversations(store).inPlace(conversation);
  }

  /**
   * @param notes told when a run that fails has ended the freeze of an earlier one
   */
  public Result run(Restorer restorer, Consumer<String> notes) throws IOException {
    try (RestoreHeartbeat _ = new RestoreHeartbeat(steps)) {
      return restore(restorer, notes);
    }
  }

  private Result restore(Restorer restorer, Consumer<String> notes) throws IOException {
    boolean wasCleared = steps.isCleared();
    if (wasCleared && !exists(scratch) && isKept(scratch)) {
      var _ = client.stores().recover(scratch);
    }
    boolean isResumed = wasCleared && exists(scratch);
    if (!isResumed) {
      noteBackup(restoreScratch(restorer, notes));
      prepare();
      clear();
    }
    Map<String, byte[]> noted = client.stores().definition(scratch).annotations();
    boolean lacksLater = !noted.containsKey(HAS_LATER);
    long leftOut = copy(scratch, store, 0, true);
    steps.finish();
    copyMissingRecords();
    Optional<ConversationExpiry> expiry = expiry(store);
    Limits limits = Limits.of(client.stores().definition(store).info().options(), expiry);
    byte[] ofBackup = noted.get(BACKUP);
    Backup backup = ofBackup == null ? backup(limits) : Backup.decode(ofBackup);
    removeScratch();
    Readback readback = new Readback(client, new TimelineKey(store, conversation), backup, limits);
    boolean isClosed = expiry.filter(ConversationExpiry::isClosed).isPresent();
    return new Result(readback, isResumed, leftOut, lacksLater, isClosed);
  }

  /** An interrupted run that has only frozen the conversation needs no backup to be given up. */
  private StoreOptions restoreScratch(Restorer restorer, Consumer<String> notes) {
    try {
      removeScratch();
      return restorer.restoreAs(scratch);
    } catch (TidelineException | ToolException failure) {
      if (steps.isFrozen() && !steps.isCleared()) {
        steps.finish();
        notes.accept("an interrupted restore had changed nothing, and its freeze has now ended");
      }
      throw failure;
    }
  }

  private void noteBackup(StoreOptions ofBackup) {
    Optional<ConversationExpiry> expiry = expiry(scratch);
    if (expiry.filter(one -> one.ttl().isPositive()).isPresent()) {
      // Only the live conversation's TTL decides what returns.
      client.history().conversations(scratch).loadTtls(Map.of(conversation, Duration.ZERO));
    }
    byte[] backup = backup(Limits.of(ofBackup, expiry)).encode();
    var _ =
        client
            .stores()
            .alter(scratch, StoreAlteration.builder().annotations(Map.of(BACKUP, backup)).build());
  }

  /** What the scratch store has now. */
  private Backup backup(Limits limits) {
    TimelineKey timeline = new TimelineKey(scratch, conversation);
    long messages =
        Streams.stream(client.scan(ScanSpec.of(timeline))).filter(Readback::hasContent).count();
    return new Backup(client.head(timeline).lastSequenceId(), messages, limits);
  }

  private Optional<ConversationExpiry> expiry(String name) {
    return Streams.stream(client.history().conversations(name).expiries(conversation.values()))
        .filter(one -> one.conversation().equals(conversation))
        .findFirst();
  }

  private void clear() {
    try {
      steps.clear();
    } catch (TidelineException refused) {
      // After any other failure, the step may still be applied.
      if (refused.code() == ErrorCode.TOO_LARGE) {
        steps.finish();
        removeScratch();
      }
      throw refused;
    }
  }

  /** Freezes the conversation, and adds what the backup lacks to the scratch store. */
  private void prepare() throws IOException {
    boolean wasCleared = steps.isCleared();
    boolean isPrepared = false;
    try {
      TimelineHead backup = client.head(new TimelineKey(scratch, conversation));
      StoreDefinition restored = client.stores().definition(scratch);
      steps.freeze(restored.info().createTime());
      if (!wasCleared) {
        requireEarlierState(restored, backup);
        keepLater(backup.lastSequenceId());
      }
      isPrepared = true;
    } finally {
      if (!isPrepared && !wasCleared) {
        steps.finish();
        removeScratch();
      }
    }
  }

  /** The scratch store has the backup's limits, which may be lower than today's. */
  private void keepLater(long after) throws IOException {
    StoreOptions live = client.stores().definition(store).info().options();
    Map<String, byte[]> annotations =
        new HashMap<>(client.stores().definition(scratch).annotations());
    annotations.put(HAS_LATER, new byte[] {1});
    var _ =
        client
            .stores()
            .alter(
                scratch,
                StoreAlteration.builder()
                    .retentionMaxEntries(live.retentionMaxEntries().orElse(0))
                    .retentionMaxBytes(live.retentionMaxBytes().orElse(0))
                    .annotations(annotations)
                    .build());
    long leftOut = copy(store, scratch, after, false);
    if (leftOut > 0) {
      throw new ToolException(
          ExitCode.FAILED,
          leftOut + " messages from after the backup could not be kept aside",
          "Nothing was changed. Restore the whole messenger, or choose a later --time.");
    }
  }

  private void requireEarlierState(StoreDefinition restored, TimelineHead backup) {
    TimelineHead live = client.head(new TimelineKey(store, conversation));
    long last = backup.lastSequenceId();
    if (restored.deliveryId() != client.stores().definition(store).deliveryId()
        || last > live.lastSequenceId()
        || live.skippedIds().stream()
            .anyMatch(lost -> lost.after() < last && last <= lost.through())) {
      throw new ToolException(
          ExitCode.FAILED,
          "the backup is no earlier state of this conversation: its store was replaced, or has gone back to before that time",
          "Nothing was changed. Choose an earlier --time, or restore the whole messenger.");
    }
  }

  /** Copies all reactions, and the entries after an id. Returns how many were not taken. */
  private long copy(String from, String to, long after, boolean withTrim) throws IOException {
    PieceBatches batches = new PieceBatches(client, to);
    TimelinePiece piece = TimelinePiece.of(conversation);
    TimelineHead head = null;
    try (StoreSource source = read(from)) {
      for (StoreItem item = source.next(); item != null; item = source.next()) {
        if (item instanceof StoreItem.Head given) {
          head = given.head();
        } else if (item instanceof StoreItem.Entries page) {
          List<Entry> later =
              page.entries().stream().filter(entry -> entry.sequenceId() > after).toList();
          batches.add(piece.withEntries(later), page.extras());
        } else if (item instanceof StoreItem.Reactions page) {
          page.reactions().forEach(one -> batches.changeReaction(conversation, one, true));
        }
      }
    }
    if (withTrim && head != null && head.trimmedThroughSequenceId().isPresent()) {
      batches.add(piece.withHead(withoutRestore(head)));
    }
    return batches.flush().leftOutEntryCount();
  }

  /** The epoch and the skipped ids of a scratch store are its own. */
  private static TimelineHead withoutRestore(TimelineHead head) {
    return new TimelineHead(
        head.timeline(),
        head.lastSequenceId(),
        head.firstRetainedSequenceId(),
        head.trimmedThroughSequenceId(),
        head.appendedCount(),
        0,
        head.lastAppendTime(),
        true,
        head.trimmedUntil(),
        List.of());
  }

  /** A load leaves newer meta and cursors as they are. */
  private void copyMissingRecords() {
    PieceBatches batches = new PieceBatches(client, store);
    TimelineKey backup = new TimelineKey(scratch, conversation);
    if (client.meta().get(new TimelineKey(store, conversation)).isEmpty()) {
      client
          .meta()
          .get(backup)
          .ifPresent(meta -> batches.add(TimelinePiece.of(conversation).withMeta(meta)));
    }
    for (List<Cursor> some :
        Iterables.partition(client.cursors().list(backup), ClusterSource.PAGE_SIZE)) {
      batches.add(TimelinePiece.of(conversation).withCursors(some));
    }
    var _ = batches.flush();
  }

  private StoreSource read(String name) {
    List<Value> prefix = conversation.values();
    ConversationHistory history = client.history().conversations(name);
    StoreSource timelines =
        new ClusterSource(client, client.stores().describe(name).store(), prefix, null);
    return new ReactionSource(
        new ConversationSource(timelines, history, prefix, null), history, prefix);
  }

  private boolean exists(String name) {
    return client.stores().list().stream().anyMatch(one -> one.name().equals(name));
  }

  /** Live or dropped. */
  private boolean isKept(String name) {
    return client.stores().listWithDropped().stream().anyMatch(one -> one.name().equals(name));
  }

  private void removeScratch() {
    if (exists(scratch)) {
      var _ = client.stores().drop(scratch);
    }
    if (isKept(scratch)) {
      client.stores().purge(scratch);
    }
  }
}
