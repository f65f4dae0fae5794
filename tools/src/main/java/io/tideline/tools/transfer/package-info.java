/**
 * Moves chat logs into stores: {@code import}.
 *
 * <p>An import sorts its input ({@link io.tideline.tools.transfer.ImportFile}), and writes each
 * message once. It reads the timelines of the log and writes only what they lack ({@link
 * io.tideline.tools.transfer.ImportPlan}), so neither the file nor the time of an earlier import
 * matters. Message keys cover the writes that are on their way, and a {@link
 * io.tideline.tools.transfer.Checkpoint} saves the reading of what is done. Start reading at {@link
 * io.tideline.tools.transfer.ImportJob}.
 *
 * <h2>Plain inboxes</h2>
 *
 * <p>Without {@code --messenger}, {@code import} fills inboxes itself, unless it has {@code
 * --no-inbox}:
 *
 * <ul>
 *   <li>Keep {@code FILE.tideline-checkpoint}, which records what was acknowledged. Without it, an
 *       interrupted import may leave an inbox incomplete if that has newer entries.
 *   <li>If entries bear the time of the import, a repetition completes inboxes only within the
 *       dedup window. To repeat a run with {@code --import-time} and {@code --checkpoint}, name a
 *       new file.
 *   <li>An inbox gets no copy of what the conversations' TTL would drop. Beyond the dedup window,
 *       it gets none that may have been removed from it.
 * </ul>
 */
@NullMarked
package io.tideline.tools.transfer;

import org.jspecify.annotations.NullMarked;
