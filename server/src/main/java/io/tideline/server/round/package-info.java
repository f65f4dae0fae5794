/**
 * Tells when the machine is busy, and then lets the log entries of all partitions leave together.
 * It knows neither Raft nor commands.
 */
@NullMarked
package io.tideline.server.round;

import org.jspecify.annotations.NullMarked;
