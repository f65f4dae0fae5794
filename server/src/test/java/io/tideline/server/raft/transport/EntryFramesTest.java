package io.tideline.server.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.remoting.Connection;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.ProtocolCode;
import com.alipay.remoting.config.switches.ProtocolSwitch;
import com.alipay.remoting.rpc.RpcCodec;
import com.alipay.remoting.rpc.RpcRemoting;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequestHeader;
import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.tideline.server.raft.jraft.JRaftProcess;
import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@link EntryEncoder} and {@link EntryDecoder} beside Bolt's codec, which older nodes use. */
class EntryFramesTest {

  private static final int LONG = EntryEncoder.BYTES_MIN;

  private final Random random = new Random(Long.getLong("seed", 1));

  @BeforeAll
  static void registerProtocolsAndMessages() throws IllegalAccessException {
    JRaftProcess.initialize();
    MethodHandles.lookup().ensureInitialized(RpcRemoting.class);
    ProtobufMsgFactory.load();
  }

  @Test
  void framesAreBoltsOwnByteForByte() throws Exception {
    for (int bytes : List.of(0, 1, LONG - 1, LONG, 16_383, 16_384, 1 << 20)) {
      AppendEntriesRequest request = request(bytes);
      assertThat(ours(request)).as("%d bytes", bytes).isEqualTo(bolts(request));
    }
  }

  @Test
  void requestsOfAllSizesArriveInOrderHoweverTheStreamIsCut() throws Exception {
    for (int pieceMax : List.of(1, 100, 50_000)) {
      List<AppendEntriesRequest> sent = new ArrayList<>();
      ByteArrayOutputStream stream = new ByteArrayOutputStream();
      for (int i = 0; i < 10; i++) {
        sent.add(request(random.nextInt(2 * LONG)));
        stream.write(bolts(sent.getLast()));
      }
      List<RpcRequestCommand> arrived = decode(stream.toByteArray(), pieceMax);
      assertThat(arrived).extracting(RpcRequestCommand::getRequestObject).isEqualTo(sent);
      assertThat(arrived)
          .allSatisfy(
              command -> {
                assertThat(command.getId()).isEqualTo(77);
                assertThat(((AppendEntriesRequestHeader) command.getRequestHeader()).getGroupId())
                    .isEqualTo("group");
              });
    }
  }

  @Test
  void longRequestIsNotCopiedOutOfItsFrameUnlessItIsTooLongToAllocateAhead() throws Exception {
    assertThat(decode(ours(request(LONG)), 1_000).getFirst().getContent()).isNull();

    AppendEntriesRequest huge = request(EntryDecoder.BYTES_MAX);
    RpcRequestCommand arrived = decode(ours(huge), 1 << 20).getFirst();
    assertThat(arrived.getContent()).isNotNull();
    assertThat(arrived.getRequestObject()).isEqualTo(huge);
  }

  @Test
  void damagedFrameIsRefused() throws Exception {
    byte[] frame = ours(request(LONG));
    for (int at : List.of(6, 100, frame.length / 2, frame.length - 5, frame.length - 1)) {
      byte[] damaged = frame.clone();
      damaged[at] ^= 1;
      assertThatThrownBy(() -> decode(damaged, 1_000)).hasMessageContaining("has checksum");
    }
  }

  private AppendEntriesRequest request(int bytes) {
    byte[] data = new byte[bytes];
    random.nextBytes(data);
    return AppendEntriesRequest.newBuilder()
        .setGroupId("group")
        .setServerId("node-1:0")
        .setPeerId("node-2:0")
        .setTerm(3)
        .setPrevLogTerm(2)
        .setPrevLogIndex(random.nextInt(1_000))
        .setCommittedIndex(5)
        .addEntries(
            EntryMeta.newBuilder().setTerm(3).setType(EntryType.ENTRY_TYPE_DATA).setDataLen(bytes))
        .setData(ByteString.copyFrom(data))
        .build();
  }

  private static byte[] bolts(AppendEntriesRequest request) throws Exception {
    return encode(request, new InvokeContext());
  }

  private static byte[] ours(AppendEntriesRequest request) throws Exception {
    InvokeContext context = new InvokeContext();
    return encode(EntryEncoder.detach(request, context), context);
  }

  private static byte[] encode(Object request, InvokeContext context) throws Exception {
    RpcRequestCommand command = new RpcRequestCommand(request);
    command.setId(77);
    command.setTimeout(PeerLink.ENDLESS_MILLIS);
    command.setRequestClass(request.getClass().getName());
    command.setProtocolSwitch(ProtocolSwitch.create(new int[] {ProtocolSwitch.CRC_SWITCH_INDEX}));
    command.setInvokeContext(context);
    command.serialize();
    EmbeddedChannel channel = connected();
    channel.pipeline().addLast(new RpcCodec().newEncoder(), new EntryEncoder());
    channel.writeOutbound(command);
    ByteBuf frame = channel.readOutbound();
    byte[] bytes = ByteBufUtil.getBytes(frame);
    frame.release();
    assertThat(channel.finish()).isFalse();
    return bytes;
  }

  private List<RpcRequestCommand> decode(byte[] stream, int pieceMax) throws Exception {
    EmbeddedChannel channel = connected();
    channel.pipeline().addLast(new RpcCodec().newDecoder(), EntryDecoder.installer());
    for (int at = 0, count; at < stream.length; at += count) {
      count = Math.min(1 + random.nextInt(pieceMax), stream.length - at);
      channel.writeInbound(Unpooled.copiedBuffer(stream, at, count));
    }
    List<RpcRequestCommand> commands = new ArrayList<>();
    for (Object read : channel.inboundMessages()) {
      // Bolt passes on a list if one read completes several.
      for (Object command : read instanceof List<?> several ? several : List.of(read)) {
        commands.add((RpcRequestCommand) command);
        commands.getLast().deserialize();
      }
    }
    channel.finishAndReleaseAll();
    return commands;
  }

  /** As after the first ping. */
  private static EmbeddedChannel connected() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.attr(Connection.PROTOCOL).set(ProtocolCode.fromBytes(RpcProtocolV2.PROTOCOL_CODE));
    channel.attr(Connection.VERSION).set(RpcProtocolV2.PROTOCOL_VERSION_2);
    return channel;
  }
}
