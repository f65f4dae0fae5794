/**
 * SignalService: typing, presence and drafts, which live in the memory of a conversation's replicas
 * and never enter the log.
 *
 * <p>{@code SignalSends} checks the sender on one replica, puts the signal on that node's {@code
 * SignalBoard}, and hands it to the other replicas without waiting. A board wakes the tails, which
 * ask {@code SignalReads} for what differs from what they have sent.
 *
 * <p>A signal carries the version of the members that its check has seen. A replica shows it only
 * once it has that version. So a replica that lags never shows a removed member a later signal.
 *
 * <h2>The way of a signal</h2>
 *
 * <p><b>A signal</b> never enters the log. A replica checks its sender behind a read barrier,
 * stamps it, and passes it on to the other replicas, which keep it in memory. It carries the
 * version of the members at that check. A replica shows it only once it has applied that version,
 * so a lagging one cannot show it to a removed member.
 */
@NullMarked
package io.tideline.server.service.messenger.signal;

import org.jspecify.annotations.NullMarked;
