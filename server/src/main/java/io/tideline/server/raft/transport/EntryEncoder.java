package io.tideline.server.raft.transport;

import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.util.zip.CRC32;

/**
 * Writes Bolt's frame of a long request with log entries, and copies the entries once. Bolt would
 * copy them three times: to serialise, to send and to compute the checksum.
 *
 * <p>Bolt gets the request without the entries' bytes, and this handler adds them as its last
 * field. Any Bolt reads the frame:
 *
 * <pre>
 *  0 u8  protocol = 2     6 u32 request id    16 u16 length of the class name
 *  1 u8  version = 2     10 u8  serializer    18 u16 length of the header
 *  2 u8  type            11 u8  switches      20 u32 length of the content
 *  3 u16 command         12 u32 timeout       24 class name, header, content
 *  5 u8  its version                             u32 CRC32 of all before
 * </pre>
 *
 * All numbers are big-endian.
 *
 * <p>Threading: one for each connection, confined to its network thread.
 */
final class EntryEncoder extends ChannelOutboundHandlerAdapter {

  /** Copies of fewer bytes cost less than taking the request apart. */
  static final int BYTES_MIN = 4 << 10;

  static final int FIXED_BYTES = 24;

  /** Key in a request's context: the bytes that were taken out of it. */
  private static final String DATA = "tideline.data";

  /** What to give to Bolt in place of a request, for a connection that has this handler. */
  static Object detach(Object request, InvokeContext context) {
    if (request instanceof AppendEntriesRequest append && append.getData().size() >= BYTES_MIN) {
      context.put(DATA, append.getData());
      return append.toBuilder().clearData().build();
    }
    return request;
  }

  @Override
  public void write(ChannelHandlerContext pipeline, Object message, ChannelPromise promise)
      throws IOException {
    if (message instanceof RpcRequestCommand command
        && command.getInvokeContext() instanceof InvokeContext context
        && context.<Object>get(DATA) instanceof ByteString data) {
      var _ = pipeline.write(encode(pipeline, command, data), promise);
    } else {
      var _ = pipeline.write(message, promise);
    }
  }

  private static ByteBuf encode(
      ChannelHandlerContext pipeline, RpcRequestCommand command, ByteString data)
      throws IOException {
    byte[] fieldStart = fieldStart(data.size());
    int contentBytes = command.getContentLength() + fieldStart.length + data.size();
    int bodyBytes = command.getClazzLength() + command.getHeaderLength() + contentBytes;
    ByteBuf frame = pipeline.alloc().ioBuffer(FIXED_BYTES + bodyBytes + Integer.BYTES);
    frame
        .writeByte(RpcProtocolV2.PROTOCOL_CODE)
        .writeByte(RpcProtocolV2.PROTOCOL_VERSION_2)
        .writeByte(command.getType())
        .writeShort(command.getCmdCode().value())
        .writeByte(command.getVersion())
        .writeInt(command.getId())
        .writeByte(command.getSerializer())
        .writeByte(command.getProtocolSwitch().toByte())
        .writeInt(command.getTimeout())
        .writeShort(command.getClazzLength())
        .writeShort(command.getHeaderLength())
        .writeInt(contentBytes)
        .writeBytes(command.getClazz())
        .writeBytes(command.getHeader())
        .writeBytes(command.getContent())
        .writeBytes(fieldStart)
        .writeBytes(data.asReadOnlyByteBuffer());
    CRC32 crc = new CRC32();
    crc.update(frame.nioBuffer());
    return frame.writeInt((int) crc.getValue());
  }

  /** The tag and length of the request's field {@code data}. */
  private static byte[] fieldStart(int dataBytes) throws IOException {
    int field = AppendEntriesRequest.DATA_FIELD_NUMBER;
    byte[] start =
        new byte
            [CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(dataBytes)];
    CodedOutputStream out = CodedOutputStream.newInstance(start);
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(dataBytes);
    return start;
  }
}
