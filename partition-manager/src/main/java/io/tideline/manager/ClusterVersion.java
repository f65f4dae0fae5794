package io.tideline.manager;

/**
 * Which commands and formats the nodes of a cluster may write. A program supports every version up
 * to its {@link #NEWEST}, and writes only what the cluster's active version allows. So nodes of the
 * previous release can run beside it, and can open its data directory.
 */
public enum ClusterVersion {

  /** What release 0.2.0 writes. It knows nothing of versions, so its number is that of no field. */
  V0_2(0, "0.2"),

  V0_3(1, "0.3"),

  V0_4(2, "0.4"),

  V0_5(3, "0.5"),

  V0_6(4, "0.6"),

  V0_7(5, "0.7"),

  V0_8(6, "0.8");

  /** The newest that this program supports. */
  public static final ClusterVersion NEWEST = V0_8;

  /**
   * The oldest under which this program serves applications. Below it, a node opens its data and
   * applies its log by the old rules, but serves only administration.
   */
  public static final ClusterVersion FLOOR = V0_7;

  private final int number;
  private final String text;

  ClusterVersion(int number, String text) {
    this.number = number;
    this.text = text;
  }

  /**
   * @throws IllegalArgumentException if the number is of a newer program
   */
  public static ClusterVersion of(int number) {
    for (ClusterVersion version : values()) {
      if (version.number == number) {
        return version;
      }
    }
    throw new IllegalArgumentException(
        "cluster version number %d is unknown, this program supports up to %d (%s); start the program that wrote it"
            .formatted(number, NEWEST.number, NEWEST));
  }

  /** On disk and between nodes; rises with each version, never renumbered. */
  public int number() {
    return number;
  }

  /** Whether all that {@code other} allows is allowed by this one. */
  public boolean isAtLeast(ClusterVersion other) {
    return number >= other.number;
  }

  public boolean isBelowFloor() {
    return !isAtLeast(FLOOR);
  }

  /** As operators see it, for example "0.3". */
  @Override
  public String toString() {
    return text;
  }
}
