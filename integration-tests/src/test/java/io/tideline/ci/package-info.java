/**
 * What the scripts in {@code .ci} know of a run. {@link io.tideline.ci.Recorder} notes each test's
 * outcome and cost, and {@link io.tideline.ci.Report} judges them.
 *
 * <p>The scripts compile this package before the build, and add it to the tests of every module. So
 * it uses only the JDK and JUnit's launcher.
 */
package io.tideline.ci;
