package io.tideline.it.harness;

import java.util.SplittableRandom;

/** Where a test's randomness comes from: {@code -Dseed=}, else 1. */
public final class Seed {

  private Seed() {}

  /** The random numbers of one test; prints the seed, so that the run can be repeated. */
  public static SplittableRandom random(String test) {
    long seed = Long.getLong("seed", 1);
    System.out.println(test + ": seed " + seed + "; repeat with -Dseed=" + seed);
    return new SplittableRandom(seed);
  }
}
