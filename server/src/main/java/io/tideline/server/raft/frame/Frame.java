package io.tideline.server.raft.frame;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.tideline.proto.internal.v1.HintBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * One request or answer.
 *
 * <pre>
 *  0 u8  0x54, which is no protocol of Bolt
 *  1 u8  kind: 1 AppendEntriesRequest, 2 PingRequest, 3 AppendEntriesResponse, 4 ErrorResponse,
 *              5 HintBatch, which has no answer
 *  2 u32 id, which the answer repeats
 *  6 u32 length of the message
 * 10     the message, in protobuf
 *    u32 CRC32C of all before
 * </pre>
 *
 * All numbers are big-endian.
 *
 * <p>Compatibility: only a node that {@linkplain FrameCalls#isOfferedIn offers} frames is sent any.
 * Kind 5 is sent from cluster version 0.8.
 */
record Frame(int id, Message message) {
  static final byte MAGIC = 0x54;
  static final int HEADER_BYTES = 10;

  /** Several times the largest log entry. */
  static final int MESSAGE_BYTES_MAX = 256 << 20;

  private static final int KIND_AT = 1;
  private static final int ID_AT = 2;
  private static final int LENGTH_AT = 6;

  int size() {
    return HEADER_BYTES + message.getSerializedSize() + Integer.BYTES;
  }

  void encodeTo(ByteBuffer out) throws IOException {
    int start = out.position();
    out.put(MAGIC).put(kind()).putInt(id).putInt(message.getSerializedSize());
    CodedOutputStream content = CodedOutputStream.newInstance(out);
    message.writeTo(content);
    content.flush();
    CRC32C crc = new CRC32C();
    crc.update(out.slice(start, out.position() - start));
    out.putInt((int) crc.getValue());
  }

  private byte kind() throws IOException {
    return switch (message) {
      case AppendEntriesRequest _ -> 1;
      case PingRequest _ -> 2;
      case AppendEntriesResponse _ -> 3;
      case ErrorResponse _ -> 4;
      case HintBatch _ -> 5;
      default -> throw new IOException("no frame carries a " + message.getClass().getName());
    };
  }

  /** Of the frame whose header is the next to be read. */
  static int sizeAt(ByteBuf in) throws IOException {
    long length = in.getUnsignedInt(in.readerIndex() + LENGTH_AT);
    if (length > MESSAGE_BYTES_MAX) {
      throw new IOException(
          "a frame has a message of %d bytes, and may have %d"
              .formatted(length, MESSAGE_BYTES_MAX));
    }
    return HEADER_BYTES + (int) length + Integer.BYTES;
  }

  /** Log entries keep referring to the array. */
  static Frame decodeFrom(byte[] bytes) throws IOException {
    ByteBuffer frame = ByteBuffer.wrap(bytes);
    int crcAt = bytes.length - Integer.BYTES;
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, crcAt);
    if (frame.getInt(crcAt) != (int) crc.getValue()) {
      throw new IOException(
          "a frame has checksum 0x%08x, its bytes give 0x%08x"
              .formatted(frame.getInt(crcAt), crc.getValue()));
    }
    CodedInputStream content =
        UnsafeByteOperations.unsafeWrap(bytes, HEADER_BYTES, crcAt - HEADER_BYTES).newCodedInput();
    content.enableAliasing(true);
    return new Frame(
        frame.getInt(ID_AT),
        switch (bytes[KIND_AT]) {
          case 1 -> AppendEntriesRequest.parseFrom(content);
          case 2 -> PingRequest.parseFrom(content);
          case 3 -> AppendEntriesResponse.parseFrom(content);
          case 4 -> ErrorResponse.parseFrom(content);
          case 5 -> HintBatch.parseFrom(content);
          default -> throw new IOException("a frame has the unknown kind " + bytes[KIND_AT]);
        });
  }
}
