package io.tideline.server.raft.transport;

import static io.tideline.server.raft.transport.EntryEncoder.FIXED_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.remoting.Connection;
import com.alipay.remoting.codec.ProtocolCodeBasedDecoder;
import com.alipay.remoting.config.switches.ProtocolSwitch;
import com.alipay.remoting.rpc.RpcCommandType;
import com.alipay.remoting.rpc.protocol.RpcCommandCode;
import com.alipay.remoting.rpc.protocol.RpcProtocolManager;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Bolt's decoder, with a shorter way for long requests with log entries: their bytes go into one
 * array as they arrive, and the request refers to it. Bolt would gather them in a growing buffer,
 * and then copy them three times. {@link EntryEncoder} shows the frame.
 *
 * <p>Threading: one for each accepted connection, confined to its network thread.
 */
final class EntryDecoder extends ProtocolCodeBasedDecoder {

  /** The array is made before its bytes arrive. An ordinary request has two mebibytes at most. */
  static final int BYTES_MAX = 4 << 20;

  private static final byte[] CLASS_NAME = AppendEntriesRequest.class.getName().getBytes(UTF_8);

  // Places in the frame.
  private static final int VERSION_AT = 1;
  private static final int TYPE_AT = 2;
  private static final int COMMAND_AT = 3;
  private static final int COMMAND_VERSION_AT = 5;
  private static final int ID_AT = 6;
  private static final int SERIALIZER_AT = 10;
  private static final int SWITCHES_AT = 11;
  private static final int CLASS_LENGTH_AT = 16;
  private static final int HEADER_LENGTH_AT = 18;
  private static final int CONTENT_LENGTH_AT = 20;
  private static final int HEADER_AT = FIXED_BYTES + CLASS_NAME.length;

  /** The frame of which a part has arrived. */
  private byte @Nullable [] arriving;

  private int arrivedBytes;

  EntryDecoder() {
    super(RpcProtocolManager.DEFAULT_PROTOCOL_CODE_LENGTH);
  }

  /** A handler for the end of a new pipeline, which puts this in the place of Bolt's decoder. */
  static ChannelHandler installer() {
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        channel.pipeline().replace(ProtocolCodeBasedDecoder.class, "decoder", new EntryDecoder());
      }
    };
  }

  @Override
  protected void decode(ChannelHandlerContext pipeline, ByteBuf in, List<Object> out)
      throws Exception {
    byte[] frame = arriving;
    if (frame == null) {
      // Bolt learns the caller's protocol from the first frame.
      boolean isLong =
          pipeline.channel().attr(Connection.PROTOCOL).get() != null && beginsLongRequest(in);
      if (isLong && in.readableBytes() < HEADER_AT) {
        return;
      }
      if (!isLong || !namesAppendEntries(in)) {
        super.decode(pipeline, in, out);
        return;
      }
      frame = new byte[frameBytes(in)];
      arrivedBytes = 0;
    }
    int count = Math.min(frame.length - arrivedBytes, in.readableBytes());
    in.readBytes(frame, arrivedBytes, count);
    arrivedBytes += count;
    arriving = arrivedBytes < frame.length ? frame : null;
    if (arriving == null) {
      out.add(command(frame));
    }
  }

  private static boolean beginsLongRequest(ByteBuf in) {
    int at = in.readerIndex();
    return in.readableBytes() >= FIXED_BYTES
        && in.getByte(at) == RpcProtocolV2.PROTOCOL_CODE
        && in.getByte(at + VERSION_AT) == RpcProtocolV2.PROTOCOL_VERSION_2
        && in.getByte(at + TYPE_AT) == RpcCommandType.REQUEST
        && in.getShort(at + COMMAND_AT) == RpcCommandCode.RPC_REQUEST.value()
        && in.getShort(at + CLASS_LENGTH_AT) == CLASS_NAME.length
        && in.getShort(at + HEADER_LENGTH_AT) > 0
        && in.getInt(at + CONTENT_LENGTH_AT) >= EntryEncoder.BYTES_MIN
        && in.getInt(at + CONTENT_LENGTH_AT) <= BYTES_MAX
        && ProtocolSwitch.isOn(ProtocolSwitch.CRC_SWITCH_INDEX, in.getByte(at + SWITCHES_AT));
  }

  private static boolean namesAppendEntries(ByteBuf in) {
    byte[] name = new byte[CLASS_NAME.length];
    in.getBytes(in.readerIndex() + FIXED_BYTES, name);
    return Arrays.equals(name, CLASS_NAME);
  }

  private static int frameBytes(ByteBuf in) {
    int at = in.readerIndex();
    return HEADER_AT
        + in.getShort(at + HEADER_LENGTH_AT)
        + in.getInt(at + CONTENT_LENGTH_AT)
        + Integer.BYTES;
  }

  /**
   * @throws IOException if the frame is damaged; Bolt then closes the connection
   */
  private static RpcRequestCommand command(byte[] bytes) throws IOException {
    ByteBuffer frame = ByteBuffer.wrap(bytes);
    int contentAt = HEADER_AT + frame.getShort(HEADER_LENGTH_AT);
    int crcAt = bytes.length - Integer.BYTES;
    CRC32 crc = new CRC32();
    crc.update(bytes, 0, crcAt);
    if (frame.getInt(crcAt) != (int) crc.getValue()) {
      throw new IOException(
          "a request with log entries has checksum 0x%08x, its bytes give 0x%08x"
              .formatted(frame.getInt(crcAt), crc.getValue()));
    }
    CodedInputStream content =
        UnsafeByteOperations.unsafeWrap(bytes, contentAt, crcAt - contentAt).newCodedInput();
    content.enableAliasing(true);

    RpcRequestCommand command = new RpcRequestCommand();
    command.setVersion(frame.get(COMMAND_VERSION_AT));
    command.setId(frame.getInt(ID_AT));
    command.setSerializer(frame.get(SERIALIZER_AT));
    command.setProtocolSwitch(ProtocolSwitch.create(frame.get(SWITCHES_AT)));
    // Bolt discards a request that has waited here for longer than its timeout, by the time of day.
    // The sender keeps the time of entries, so they need no timeout here.
    command.setTimeout(-1);
    command.setClazz(CLASS_NAME);
    command.setHeader(Arrays.copyOfRange(bytes, HEADER_AT, contentAt));
    command.setRequestObject(AppendEntriesRequest.parser().parseFrom(content));
    return command;
  }
}
