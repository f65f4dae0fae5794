/**
 * {@code tideline bench fanout}: compares fan-outs with one append per inbox, and with delivery by
 * the cluster.
 */
@NullMarked
package io.tideline.lab.bench.fanout;

import org.jspecify.annotations.NullMarked;
