package io.tideline.lsm.view;

import io.tideline.lsm.EditMark;
import io.tideline.lsm.WriteBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * When the rows of an engine's timelines were last put, deleted or erased. Timelines share slots by
 * their hashes. Appends cost nothing, and there are no slots before a mark has been asked for.
 *
 * <p>Threading: one thread at a time calls {@link #note}; any may read.
 */
public final class EditMarks {

  /** 32 KiB. With ten edits a second, an untouched timeline keeps its mark for seven minutes. */
  private static final int SLOTS = 4_096;

  /** 48 KiB, and a few microseconds to go through. */
  private static final int RECENT_MAX = 1_024;

  /**
   * @param previousIndex what its slot had before
   */
  private record Edit(long hash, long sequenceId, long previousIndex) {}

  /** The newest first. Guarded by itself. */
  private final Deque<Edit> recent = new ArrayDeque<>();

  /** Not this object, so that a mark does not keep the slots of a closed engine. */
  private final Object engine = new Object();

  private final long hashSeed;
  private volatile boolean isAsked;

  /** Log indexes. */
  private volatile @Nullable AtomicLongArray slots;

  /** The log index of the last edit that counts for all timelines. */
  private volatile long commonIndex;

  public EditMarks(long hashSeed) {
    this.hashSeed = hashSeed;
  }

  /** Called before any view shows the batch. */
  public void note(WriteBatch batch) {
    if (batch.erasures() > 0 || (batch.hasDependentChanges() && !isAsked)) {
      commonIndex = batch.position().index();
    } else if (batch.hasDependentChanges()) {
      noteEach(batch);
    }
  }

  private void noteEach(WriteBatch batch) {
    AtomicLongArray indexes = slots;
    if (indexes == null) {
      indexes = new AtomicLongArray(SLOTS);
      slots = indexes;
    }
    for (int i = 0; i < batch.size(); i++) {
      if (batch.type(i) == WriteBatch.Type.PUT || batch.type(i) == WriteBatch.Type.DELETE) {
        long hash = HeadCache.hash(batch.key(i), hashSeed);
        remember(new Edit(hash, batch.sequenceId(i), indexes.get(slotOf(hash))));
        indexes.set(slotOf(hash), batch.position().index());
      }
    }
  }

  private void remember(Edit edit) {
    synchronized (recent) {
      if (recent.size() == RECENT_MAX) {
        recent.removeLast();
      }
      recent.addFirst(edit);
    }
  }

  /** See {@link io.tideline.lsm.ReadView#lowestEditedSince}. */
  long lowestEditedSince(byte[] timeline, EditMark mark) {
    if (!mark.engine().equals(engine) || mark.logIndex() < commonIndex) {
      return Long.MIN_VALUE;
    }
    long hash = HeadCache.hash(timeline, hashSeed);
    long lowest = Long.MAX_VALUE;
    synchronized (recent) {
      for (Edit edit : recent) {
        if (edit.hash == hash) {
          lowest = Math.min(lowest, edit.sequenceId);
        }
        if (slotOf(edit.hash) == slotOf(hash) && edit.previousIndex <= mark.logIndex()) {
          return lowest;
        }
      }
    }
    return Long.MIN_VALUE;
  }

  /** Empty if the timeline may have been edited after the view at this log index. */
  Optional<EditMark> of(byte[] timeline, long viewIndex) {
    if (!isAsked) {
      isAsked = true;
    }
    AtomicLongArray indexes = slots;
    long index =
        Math.max(
            commonIndex,
            indexes == null ? 0 : indexes.get(slotOf(HeadCache.hash(timeline, hashSeed))));
    return index <= viewIndex ? Optional.of(new EditMark(engine, index)) : Optional.empty();
  }

  private static int slotOf(long hash) {
    return Math.floorMod(hash, SLOTS);
  }
}
