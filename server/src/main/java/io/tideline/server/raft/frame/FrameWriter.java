package io.tideline.server.raft.frame;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.tideline.server.handoff.HandOffs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the frames of a connection in order. All that wait when the network thread gets to them
 * share one write.
 *
 * <p>Threading: safe for many threads.
 */
final class FrameWriter {
  private static final Logger LOG = LoggerFactory.getLogger(FrameWriter.class);

  private record Waiting(Frame frame, @Nullable Runnable written) {}

  private final Channel channel;
  private final Runnable onWrite;

  /** Guarded by this. */
  private List<Waiting> waiting = new ArrayList<>();

  FrameWriter(Channel channel, Runnable onWrite) {
    this.channel = channel;
    this.onWrite = onWrite;
  }

  /**
   * @param written runs on the network thread when the socket has taken the last byte
   */
  void add(Frame frame, @Nullable Runnable written) {
    synchronized (this) {
      waiting.add(new Waiting(frame, written));
      if (waiting.size() > 1) {
        return;
      }
    }
    HandOffs.execute(channel.eventLoop(), this::write);
  }

  /** Adds a frame, and tries to write it before this thread's batch wakes any other. */
  void addFirst(Frame frame) {
    synchronized (this) {
      waiting.add(new Waiting(frame, null));
    }
    HandOffs.executeFirst(channel.eventLoop(), this::write);
  }

  private synchronized List<Waiting> take() {
    List<Waiting> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  private void write() {
    List<Waiting> taken = take();
    if (taken.isEmpty()) {
      return;
    }
    try {
      onWrite.run();
      channel.writeAndFlush(encode(taken)).addListener(end -> ended(taken, end.cause()));
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      ended(taken, e);
    }
  }

  private ByteBuf encode(List<Waiting> frames) throws IOException {
    int size = 0;
    for (Waiting one : frames) {
      size += one.frame.size();
    }
    ByteBuf bytes = channel.alloc().ioBuffer(size);
    try {
      ByteBuffer out = bytes.nioBuffer(0, size);
      for (Waiting one : frames) {
        one.frame.encodeTo(out);
      }
      return bytes.writerIndex(size).retain();
    } finally {
      bytes.release();
    }
  }

  /** Closing fails the calls whose frames are lost. */
  private void ended(List<Waiting> frames, @Nullable Throwable failure) {
    if (failure != null && channel.isActive()) {
      LOG.warn("closing the connection with {}: {}", channel.remoteAddress(), failure.toString());
      var _ = channel.close();
    }
    for (Waiting one : frames) {
      if (one.written != null) {
        one.written.run();
      }
    }
  }
}
