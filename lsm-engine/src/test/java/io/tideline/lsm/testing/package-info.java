/**
 * Test tools, among them simulated disks, workloads and a reference model.
 *
 * <p>{@link io.tideline.lsm.testing.CrashFileSystem} is an in-memory disk that simulates power
 * cuts. {@link io.tideline.lsm.testing.FaultFileSystem} wraps any disk and makes chosen operations
 * fail, with or without an error. Both are deterministic for a seed. {@link
 * io.tideline.lsm.testing.Seeds} reads the seed.
 *
 * <h2>Checks</h2>
 *
 * <p>Every engine test ends with a check for leaks and a run of {@code EngineChecker}, which {@code
 * tideline inspect --verify} also uses.
 *
 * <p>To test the tests, {@code -Dtideline.seededBug=NAME} plants one of the bugs in {@code
 * SeededBug}. {@code SeededBugTest} names the test that must fail for each, and verifies that in
 * the long tier.
 */
@NullMarked
package io.tideline.lsm.testing;

import org.jspecify.annotations.NullMarked;
