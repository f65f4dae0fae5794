/**
 * {@code tideline bench engine}: compares our storage engine with RocksDB on the same rows.
 *
 * <p>The command ({@link io.tideline.lab.bench.engine.EngineBenchCommand}) starts one JVM per
 * system under test. This separates compiled code, heap and resident memory. The systems take
 * turns: A B A B. {@code Round} and {@code PacedRound} run one turn. {@code Subject} is the
 * interface of a system. {@code RoundSpec} has the settings that all systems share; start reading
 * there. {@code tools/lab/README.md} defines the figures.
 */
@NullMarked
package io.tideline.lab.bench.engine;

import org.jspecify.annotations.NullMarked;
