package io.tideline.client;

import io.grpc.Status;
import java.util.OptionalLong;

/** What a delete or a recall gave. Immutable. */
public final class Removal {

  private final boolean isKnown;
  private final boolean changed;
  private final OptionalLong changeSequenceId;
  private final OptionalLong lastSequenceId;

  Removal(
      boolean isKnown,
      boolean changed,
      OptionalLong changeSequenceId,
      OptionalLong lastSequenceId) {
    this.isKnown = isKnown;
    this.changed = changed;
    this.changeSequenceId = changeSequenceId;
    this.lastSequenceId = lastSequenceId;
  }

  /** Whether {@link #changed} has an answer, which it has from cluster version 0.5 on. */
  public boolean isKnown() {
    return isKnown;
  }

  /**
   * True if this call removed something, false if another had done that. Of concurrent calls
   * exactly one gets true, also if the client had to retry it.
   *
   * @throws TidelineException FEATURE_NOT_ACTIVE unless {@link #isKnown}; the data is gone either
   *     way
   */
  public boolean changed() {
    if (!isKnown) {
      throw Failure.local(
              ErrorCode.FEATURE_NOT_ACTIVE,
              Status.Code.FAILED_PRECONDITION,
              "the data is gone, but to tell which call removed it needs cluster version 0.5; upgrade"
                  + " all nodes, then run `tideline cluster finalize`")
          .withVerdict(false, true)
          .toException();
    }
    return changed;
  }

  /** The id of the CHANGE entry, if the removal of an entry was announced. */
  public OptionalLong changeSequenceId() {
    return changeSequenceId;
  }

  /** Only of a deleted timeline: the last id that was ever given, 0 if none was. */
  public OptionalLong lastSequenceId() {
    return lastSequenceId;
  }

  @Override
  public String toString() {
    return "Removal[changed=" + (isKnown ? Boolean.toString(changed) : "unknown") + "]";
  }
}
