package io.tideline.lab.bench.peers;

/**
 * The size of the load, the same for all systems.
 *
 * @param timelines read and written with equal chance
 * @param entries of each timeline while it is read
 * @param valueBytes of each entry
 * @param inFlight the most single pulls, polls, appends or small fan-outs under way
 * @param batches batches of appends or of pulls under way
 * @param batchAppends appends of a batch
 */
record Shape(
    int timelines, int entries, int valueBytes, int inFlight, int batches, int batchAppends) {

  /** Entries of a pull: a screen of chat. */
  static final int PULL_ENTRIES = 20;

  /** Pulls of a batch: they bring 1,000 entries, the most that one reply of Tideline has. */
  static final int BATCH_PULLS = 50;

  /** Timelines of a fan-out, if its caller has so many: a large group chat. */
  static final int FAN_OUT_MEMBERS = 500;

  /** Timelines of a small fan-out, if its caller has so many. */
  static final int GROUP_MEMBERS = 50;

  /** The same with so many times the entries. */
  Shape crowded(int factor) {
    return new Shape(timelines, entries * factor, valueBytes, inFlight, batches, batchAppends);
  }
}
