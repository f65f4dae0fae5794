package io.tideline.server.service.messenger.device;

/**
 * Which history of a conversation a device's entries are of. A device of another one is rewound.
 *
 * <p>A restore in place begins a new history for every device. Any other restore or recovery shows
 * in the ids, unless it undoes a trim, a TTL or hiding, which no id stands for. So the generation
 * of a device that lacks messages for such a reason also changes with the partition's id floor.
 *
 * @param number as positions store it: twice the sum of those times, plus 1 if it {@link
 *     #missesRemoved}
 */
record Generation(long number) {

  /**
   * The present generation.
   *
   * @param restoredMillis the conversation's last restore in place, plus the id of a purge that the
   *     user has missed; 0 for none
   * @param floorMillis the partition's last restore or recovery; 0 for none
   */
  static Generation of(long restoredMillis, long floorMillis, boolean missesRemoved) {
    return new Generation(
        missesRemoved ? 2 * (restoredMillis + floorMillis) + 1 : 2 * restoredMillis);
  }

  /** Whether the device lacks messages that were removed before it could read them. */
  boolean missesRemoved() {
    return (number & 1) != 0;
  }
}
