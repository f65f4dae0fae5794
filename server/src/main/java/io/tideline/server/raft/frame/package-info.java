/**
 * The frequent Raft messages in frames of their own, on Bolt's connections. Bolt spends a future, a
 * timer, a class name and a write on each request. Here the messages of all groups share one write,
 * and each is answered on its own.
 *
 * <p>This package knows neither groups nor links. Start reading at {@code Frame}, then {@link
 * io.tideline.server.raft.frame.FrameCalls}.
 */
@NullMarked
package io.tideline.server.raft.frame;

import org.jspecify.annotations.NullMarked;
