package io.tideline.lsm.view;

import io.tideline.lsm.EditMark;
import io.tideline.lsm.WriteBatch;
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
        indexes.set(slotOf(batch.key(i)), batch.position().index());
      }
    }
  }

  /** Empty if the timeline may have been edited after the view at this log index. */
  Optional<EditMark> of(byte[] timeline, long viewIndex) {
    if (!isAsked) {
      isAsked = true;
    }
    AtomicLongArray indexes = slots;
    long index = Math.max(commonIndex, indexes == null ? 0 : indexes.get(slotOf(timeline)));
    return index <= viewIndex ? Optional.of(new EditMark(engine, index)) : Optional.empty();
  }

  private int slotOf(byte[] timeline) {
    return Math.floorMod(HeadCache.hash(timeline, hashSeed), SLOTS);
  }
}
