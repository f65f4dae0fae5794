package io.tideline.lab.torture;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What may happen to one node at a time. */
enum Fault {
  /** kill -9, and a start some time later. */
  KILL(false),
  /** The process stands still for some seconds and goes on as if nothing had happened. */
  PAUSE(false),
  /** The node, or one pair of nodes, cannot reach the others. Needs network namespaces. */
  CUT(true),
  /** See {@link LeaderCut}. Needs network namespaces. */
  CUT_LEADER(true),
  /**
   * The lines of one node to the others, or of all, carry a few megabits a second, and an entry of
   * a megabyte must cross them. Needs network namespaces.
   */
  THIN(true),
  /** The process gets a fifth of the time it wants. */
  SLOW(false),
  /** kill -9, and a start on an empty directory. */
  WIPE(false),
  /** kill -9 while a partition is being split, and a start some time later. */
  SPLIT(false),
  /** kill -9 while two partitions are being merged, and a start some time later. */
  MERGE(false),
  /** kill -9 while a copy of a partition moves to another node. Needs nodes without one. */
  MOVE(false),
  /**
   * The node leaves the cluster for good while another is killed; an empty one of its name joins.
   * Needs nodes without copies.
   */
  LEAVE(false),
  /** As {@link #LEAVE}, but the empty node is killed while it joins. */
  JOIN(false),
  /** No byte is left on the node's disk for some seconds. Needs a disk of its own. */
  FULL_DISK(true),
  /** The node's time of day steps forwards or back, and is set right some seconds later. */
  CLOCK(false),
  /** Again and again, requests to the node or its answers vanish with their connections. */
  LOSE(false),
  /**
   * Again and again, answers come after their attempts' timeout, or requests after their retries.
   */
  DELAY(false);

  private final boolean root;

  Fault(boolean root) {
    this.root = root;
  }

  /** Whether only root can prepare it. */
  boolean needsRoot() {
    return root;
  }

  boolean needsNamespaces() {
    return this == CUT || this == CUT_LEADER || this == THIN;
  }

  /** Whether clients must call through {@link Relays}. */
  boolean needsRelays() {
    return this == LOSE || this == DELAY;
  }

  /** Whether there must be nodes without a copy of a partition. */
  boolean needsSpareNodes() {
    return this == MOVE || this == LEAVE || this == JOIN;
  }

  /** Whether the node's process ends, or may. */
  boolean endsProcess() {
    return this != PAUSE && !needsNamespaces() && !needsRelays() && this != SLOW && this != CLOCK;
  }

  /** As on the command line. */
  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static Optional<Fault> ofWord(String word) {
    return Arrays.stream(values()).filter(fault -> fault.word().equals(word)).findFirst();
  }
}
