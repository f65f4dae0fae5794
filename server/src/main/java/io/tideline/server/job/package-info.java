/**
 * Runs the long jobs of a node, and knows their state. Start reading at {@link
 * io.tideline.server.job.Jobs}. This package does not know what a job does, and stores nothing.
 */
@NullMarked
package io.tideline.server.job;

import org.jspecify.annotations.NullMarked;
