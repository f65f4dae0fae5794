/**
 * Moves chat logs into stores: {@code import}.
 *
 * <p>An import sorts its input ({@link io.tideline.tools.transfer.ImportFile}), and writes each
 * message once. It reads the timelines of the log and writes only what they lack ({@link
 * io.tideline.tools.transfer.ImportPlan}), so neither the file nor the time of an earlier import
 * matters. Message keys cover the writes that are on their way, and a {@link
 * io.tideline.tools.transfer.Checkpoint} saves the reading of what is done. Start reading at {@link
 * io.tideline.tools.transfer.ImportJob}.
 */
@NullMarked
package io.tideline.tools.transfer;

import org.jspecify.annotations.NullMarked;
