/**
 * Tools for developers of Tideline: benchmarks, torture and the simulator. Not shipped. Start
 * reading at {@link io.tideline.lab.LabMain}, which adds their commands to the command line; what
 * these have in common is in {@link io.tideline.lab.LabCommand}.
 */
@NullMarked
package io.tideline.lab;

import org.jspecify.annotations.NullMarked;
