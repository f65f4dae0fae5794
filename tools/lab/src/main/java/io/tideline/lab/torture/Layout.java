package io.tideline.lab.torture;

/**
 * The nodes of a tortured cluster.
 *
 * @param founders how many it begins with
 * @param machines how many there are in all, with those that join later
 * @param zones how many they are spread over; 0 for none
 */
record Layout(int founders, int machines, int zones, int heapMebibytes) {
  static final int HEAP_MEBIBYTES_DEFAULT = 384;

  /** Of a cluster that keeps its size. */
  static Layout of(int nodes) {
    return new Layout(nodes, nodes, 0, HEAP_MEBIBYTES_DEFAULT);
  }
}
