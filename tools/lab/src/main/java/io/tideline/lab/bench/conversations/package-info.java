/**
 * {@code tideline bench conversations}: measures the server's CPU for a conversation list, beside
 * that for the heads of the same timelines.
 */
@NullMarked
package io.tideline.lab.bench.conversations;

import org.jspecify.annotations.NullMarked;
