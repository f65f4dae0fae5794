package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.TimelineId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Beside the generated parsers. Replies are drawn from the descriptors, so a field that is added to
 * the contract and to {@link WireEntries}, and not to {@link EntryPages}, is noticed.
 */
final class EntryPagesTest {

  private static final int REPLIES = 500;
  private static final List<String> TEXTS = List.of("a", "b", "text", "名字", "😀", "\uffff");

  private final long seed = Long.getLong("seed", 1);
  private final Random random = new Random(seed);

  @Test
  void scansAreReadAlike() throws InvalidProtocolBufferException {
    for (int i = 0; i < REPLIES; i++) {
      ByteString bytes = drawn(ScanResponse.newBuilder()).toByteString();
      ScanResponse parsed = ScanResponse.parseFrom(bytes);
      var part =
          new EntryPages.Part(
              entries(parsed.getEntriesList()), WireEntries.fromWire(parsed.getCoverage()), null);
      assertSame(
          EntryPages.scan(bytes), new EntryPages.Reply(List.of(part), parsed.getSessionToken()));
    }
  }

  @Test
  void syncsAreReadAlike() throws InvalidProtocolBufferException {
    for (int i = 0; i < REPLIES; i++) {
      ByteString bytes = drawn(SyncResponse.newBuilder()).toByteString();
      SyncResponse parsed = SyncResponse.parseFrom(bytes);
      List<EntryPages.Part> parts =
          parsed.getResultsList().stream()
              .map(
                  result ->
                      new EntryPages.Part(
                          entries(result.getEntriesList()),
                          WireEntries.fromWire(result.getCoverage()),
                          result.hasError() ? result.getError() : null))
              .toList();
      assertSame(EntryPages.sync(bytes), new EntryPages.Reply(parts, parsed.getSessionToken()));
    }
  }

  @Test
  void devicePagesAreReadAlike() throws InvalidProtocolBufferException {
    for (int i = 0; i < REPLIES / 10; i++) {
      var drawn = SyncInboxResponse.newBuilder().mergeFrom(drawn(SyncInboxResponse.newBuilder()));
      // Random patches, ranges and errors are not valid.
      drawn.clearPositionPatch().getEventsBuilderList().stream()
          .filter(event -> event.hasState())
          .forEach(
              event ->
                  event
                      .setConversation(name())
                      .getStateBuilder()
                      .clearRemoved()
                      .getRowBuilder()
                      .clearError());
      ByteString bytes = drawn.build().toByteString();
      SyncInboxRequest request = SyncInboxRequest.newBuilder().setStore("rooms").build();

      DevicePage expected = new DevicePage(request, SyncInboxResponse.parseFrom(bytes));
      assertThat(partsOf(WireDevicePages.read(request, bytes)))
          .as("seed %d", seed)
          .isEqualTo(partsOf(expected));
    }
  }

  private static List<Object> partsOf(DevicePage page) {
    return List.of(
        page.position().bytes,
        page.hasMore(),
        page.events().stream()
            .map(
                event ->
                    List.of(
                        event.kind(),
                        event.state().map(ConversationView::row),
                        event.conversation(),
                        event.sequenceId(),
                        event.entry(),
                        event.entry().map(EntryPagesTest::extrasOf),
                        event.expireTime()))
            .toList());
  }

  /** What {@link Entry#equals} leaves out. */
  private static List<Object> extrasOf(Entry entry) {
    return List.of(
        entry.isWithheld(),
        entry.areAdditionsWithheld(),
        entry.ttl(),
        entry.editSequenceId(),
        entry.earlier(),
        entry.reactions(),
        entry.isTargetExpired());
  }

  @Test
  void conversationsAreReadAlike() throws InvalidProtocolBufferException {
    for (int i = 0; i < REPLIES / 10; i++) {
      var drawn =
          ListConversationsResponse.newBuilder()
              .mergeFrom(drawn(ListConversationsResponse.newBuilder()));
      drawn.getConversationsBuilderList().forEach(one -> one.setTimeline(name()).clearError());
      ByteString bytes = drawn.build().toByteString();
      ListConversationsResponse parsed = ListConversationsResponse.parseFrom(bytes);
      List<ByteString> seen = new ArrayList<>();

      ConversationPage page = WireConversations.read("rooms", bytes, seen::add);

      assertThat(page.conversations())
          .as("seed %d", seed)
          .isEqualTo(
              parsed.getConversationsList().stream().map(EntryPagesTest::conversation).toList());
      assertThat(page.nextPageToken()).isEqualTo(parsed.getNextPageToken().toByteArray());
      assertThat(seen).containsExactly(parsed.getSessionToken());
    }
  }

  private static Conversation conversation(io.tideline.proto.v1.Conversation wire) {
    return WireConversations.fromWire(
        new TimelineKey("rooms", WireValues.fromWire(wire.getTimeline())), wire);
  }

  private TimelineId name() {
    return WireValues.toWire(Identifier.of(TEXTS.get(random.nextInt(TEXTS.size()))));
  }

  @Test
  void aReplyThatIsCutIsRefusedWhereverProtobufRefusesIt() {
    for (int i = 0; i < REPLIES; i++) {
      ByteString whole = drawn(SyncResponse.newBuilder()).toByteString();
      ByteString cut = whole.substring(0, random.nextInt(whole.size() + 1));
      try {
        var unused = SyncResponse.parseFrom(cut);
      } catch (InvalidProtocolBufferException refused) {
        assertThatThrownBy(() -> EntryPages.sync(cut), "seed %d", seed)
            .isInstanceOf(TidelineException.class)
            .hasMessageContaining("cannot be read");
      }
    }
  }

  private void assertSame(EntryPages.Reply read, EntryPages.Reply expected) {
    assertThat(read).as("seed %d", seed).isEqualTo(expected);
    for (int i = 0; i < read.parts().size(); i++) {
      assertThat(read.parts().get(i).entries())
          .as("seed %d", seed)
          .map(EntryPagesTest::extrasOf)
          .isEqualTo(
              expected.parts().get(i).entries().stream().map(EntryPagesTest::extrasOf).toList());
    }
  }

  private static List<Entry> entries(List<io.tideline.proto.v1.Entry> entries) {
    return entries.stream().map(WireEntries::fromWire).toList();
  }

  /** Any fields, also some of a later version. */
  private com.google.protobuf.Message drawn(com.google.protobuf.Message.Builder message) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      boolean isName =
          field.getContainingType().getOptions().getMapEntry() && field.getIndex() == 0;
      if (field.isRepeated()) {
        for (int left = random.nextInt(4); left > 0; left--) {
          message.addRepeatedField(field, drawn(message, field));
        }
      } else if (isName || random.nextBoolean()) {
        message.setField(field, drawn(message, field));
      }
    }
    if (!message.getDescriptorForType().getOptions().getMapEntry() && random.nextInt(4) == 0) {
      var later = UnknownFieldSet.Field.newBuilder().addVarint(7).addFixed32(7);
      message.setUnknownFields(UnknownFieldSet.newBuilder().addField(99, later.build()).build());
    }
    return message.build();
  }

  private Object drawn(com.google.protobuf.Message.Builder of, FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> random.nextInt();
      case LONG -> random.nextLong() >> random.nextInt(64);
      case FLOAT -> random.nextFloat();
      case DOUBLE -> random.nextDouble();
      case BOOLEAN -> random.nextBoolean();
      case STRING -> TEXTS.get(random.nextInt(TEXTS.size()));
      case BYTE_STRING -> ByteString.copyFromUtf8(TEXTS.get(random.nextInt(TEXTS.size())));
      case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(6));
      case MESSAGE ->
          field.getMessageType().equals(TimelineId.getDescriptor())
              ? name()
              : drawn(of.newBuilderForField(field));
    };
  }
}
