package io.tideline.server.search.index;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineState;
import java.io.IOException;
import java.time.Duration;

/**
 * What time makes due for an index: deleting expired documents, thinning out trimmed ones, and
 * verifying checksums.
 *
 * <p>Threading: {@link #areDue} by any thread; the rest on the turns of its {@link PartitionIndex}.
 */
final class Chores {

  /** How often an index is looked at for trimmed documents, while there are new trims. */
  private static final long THINNING_MILLIS = 60_000;

  /** Checksums are verified when an index that was found is first opened, and so often. */
  private static final long VERIFY_MILLIS = Duration.ofDays(7).toMillis();

  /** Expired documents are deleted so many times in their time to live, within the bounds below. */
  private static final int EXPIRY_STEPS = 12;

  private static final long EXPIRY_MILLIS_MIN = 1_000;
  private static final long EXPIRY_MILLIS_MAX = 3_600_000;

  private final Engine engine;
  private final IndexFeed feed;
  private final NodeIndexes node;

  private boolean isUnverified;
  private volatile long oldestMillis = Long.MAX_VALUE;
  private volatile long verifiedAtMillis;
  private volatile long thinnedAtMillis;

  /** The position of the last trim when it was thinned out. */
  private volatile long thinnedThrough;

  Chores(OpenIndex.Setting setting) {
    this.engine = setting.engine();
    this.feed = setting.feed();
    this.node = setting.node();
    this.verifiedAtMillis = node.nowMillis();
    this.thinnedAtMillis = node.nowMillis();
  }

  /** Takes note of an index that was on the disk: nobody knows what was done for it. */
  void found(StoredIndex stored) {
    isUnverified = true;
    thinnedThrough = stored.commit().trims() ? -1 : 0;
  }

  void opened(OpenIndex index) throws IOException {
    if (isUnverified) {
      verify(index);
    }
  }

  /** Takes note of {@link OpenIndex#oldestMillis}. */
  void oldestIs(long millis) {
    oldestMillis = millis;
  }

  /** Cheap. */
  boolean areDue() {
    return isExpiryDue() || isThinningDue() || isVerificationDue();
  }

  /** Does what is due; returns whether a commit would free files. */
  boolean run(OpenIndex index) throws IOException {
    if (isThinningDue()) {
      thinnedThrough = feed.trimmedAt();
      thinnedAtMillis = node.nowMillis();
      index.thinOut();
    }
    if (isVerificationDue()) {
      verify(index);
    }
    boolean expires = isExpiryDue();
    if (expires) {
      index.expire(engine.appliedState().expireBeforeMillis());
    }
    return expires;
  }

  private void verify(OpenIndex index) throws IOException {
    isUnverified = false;
    verifiedAtMillis = node.nowMillis();
    index.verify(index.refresh().reader());
  }

  private boolean isThinningDue() {
    return feed.trimmedAt() > thinnedThrough
        && node.nowMillis() - thinnedAtMillis >= THINNING_MILLIS;
  }

  private boolean isVerificationDue() {
    return node.nowMillis() - verifiedAtMillis >= VERIFY_MILLIS;
  }

  private boolean isExpiryDue() {
    EngineState state = engine.appliedState();
    long ttlMillis = state.timeMillis() - state.expireBeforeMillis();
    long step = Math.clamp(ttlMillis / EXPIRY_STEPS, EXPIRY_MILLIS_MIN, EXPIRY_MILLIS_MAX);
    return oldestMillis < state.expireBeforeMillis() - step;
  }
}
