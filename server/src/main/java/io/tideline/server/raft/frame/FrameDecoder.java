package io.tideline.server.raft.frame;

import com.alipay.remoting.codec.ProtocolCodeBasedDecoder;
import com.alipay.remoting.rpc.protocol.RpcProtocolManager;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.tideline.server.handoff.HandOffs;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the frames out of a connection's bytes, and leaves the messages between them to Bolt. A
 * damaged frame ends the connection.
 *
 * <p>Threading: one for each connection, confined to its network thread.
 */
final class FrameDecoder extends ProtocolCodeBasedDecoder {
  /** So much is allocated before it arrives. An ordinary request has two mebibytes at most. */
  static final int AHEAD_BYTES_MAX = 4 << 20;

  private final Consumer<Frame> receiver;

  /** The frame of which a part has arrived. */
  private byte @Nullable [] arriving;

  private int arrivedBytes;
  private int frameBytes;

  private FrameDecoder(Consumer<Frame> receiver) {
    super(RpcProtocolManager.DEFAULT_PROTOCOL_CODE_LENGTH);
    this.receiver = receiver;
  }

  /** Puts one in the place of Bolt's decoder, before any byte has arrived. */
  static void install(Channel channel, Consumer<Frame> receiver) {
    channel
        .pipeline()
        .replace(ProtocolCodeBasedDecoder.class, "decoder", new FrameDecoder(receiver));
  }

  @Override
  public void channelRead(ChannelHandlerContext pipeline, Object bytes) throws Exception {
    HandOffs.gather(() -> super.channelRead(pipeline, bytes));
  }

  @Override
  protected void decode(ChannelHandlerContext pipeline, ByteBuf in, List<Object> out)
      throws Exception {
    byte[] frame = arriving;
    if (frame == null) {
      if (!in.isReadable() || in.getByte(in.readerIndex()) != Frame.MAGIC) {
        super.decode(pipeline, in, out);
        return;
      }
      if (in.readableBytes() < Frame.HEADER_BYTES) {
        return;
      }
      frameBytes = Frame.sizeAt(in);
      frame = new byte[Math.min(frameBytes, AHEAD_BYTES_MAX)];
      arrivedBytes = 0;
    } else if (arrivedBytes == frame.length) {
      frame = Arrays.copyOf(frame, Math.min(frameBytes, 2 * frame.length));
    }
    int count = Math.min(frame.length - arrivedBytes, in.readableBytes());
    in.readBytes(frame, arrivedBytes, count);
    arrivedBytes += count;
    arriving = arrivedBytes < frameBytes ? frame : null;
    if (arriving == null) {
      receiver.accept(Frame.decodeFrom(frame));
    }
  }
}
