package io.tideline.manager.balance;

/** Why the copies of a partition have to be changed, the most urgent first. */
public enum Due {
  /** A node is silent for long, and without another one the partition could not be written. */
  AT_RISK,
  /** A node is silent for long. */
  SILENT,
  /** Its store asks for more copies, or fewer. */
  NUMBER,
  /** A copy is on a node without a disk of the kind that its store asks for. */
  MEDIUM,
  /** The node that should lead it is farther from home than another one with a copy. */
  LEADER,
  /** Its copies could be spread better over zones and racks. */
  SPREAD,
  /** A node is to be empty. */
  DRAIN,
  /** A node's disk is nearly full. */
  SPACE,
  /** A node has more load than others. */
  LOAD,
  /** A node has more data, or more copies, than others. */
  SIZE;

  /** Whether data or an operator waits for it: copies may then take more of a node. */
  boolean isUrgent() {
    return compareTo(SPACE) <= 0 && this != SPREAD && this != MEDIUM;
  }
}
