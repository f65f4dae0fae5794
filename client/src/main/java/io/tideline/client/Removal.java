package io.tideline.client;

import java.util.OptionalLong;

/** What a delete or a recall gave. Immutable. */
public final class Removal {

  private final boolean changed;
  private final OptionalLong changeSequenceId;
  private final OptionalLong lastSequenceId;

  Removal(boolean changed, OptionalLong changeSequenceId, OptionalLong lastSequenceId) {
    this.changed = changed;
    this.changeSequenceId = changeSequenceId;
    this.lastSequenceId = lastSequenceId;
  }

  /**
   * True if this call removed something, false if another had done that. Of concurrent calls
   * exactly one gets true, also if the client had to retry it.
   */
  public boolean changed() {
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
    return "Removal[changed=" + changed + "]";
  }
}
