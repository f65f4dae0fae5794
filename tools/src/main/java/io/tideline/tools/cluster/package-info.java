/**
 * {@code tideline node}, {@code partition}, {@code cluster}, {@code operator} and {@code top}. They
 * show the cluster's state, drain and remove nodes, and split, merge and move partitions.
 */
@NullMarked
package io.tideline.tools.cluster;

import org.jspecify.annotations.NullMarked;
