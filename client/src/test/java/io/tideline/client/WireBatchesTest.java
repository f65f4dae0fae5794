package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WireBatchesTest {

  private final Random random = new Random(1);

  @Test
  void aBatchHasTheBytesThatProtobufWrites() {
    BatchAppendRequest.Builder expected =
        BatchAppendRequest.newBuilder().setStore("chats").setSendTimeMs(1L << 41);
    List<byte[]> items = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      AppendItem item = item();
      items.add(WireBatches.item(item));
      expected.addItems(asSingleAppend(item));
    }
    assertThat(WireBatches.request("chats", items, 1L << 41))
        .isEqualTo(expected.build().toByteArray());
  }

  @Test
  void aSingleAppendHasTheBytesThatProtobufWrites() {
    for (int i = 0; i < 1_000; i++) {
      AppendItem item = item();
      assertThat(WireBatches.single(item, 1L << 41)).isEqualTo(byProtobuf(item).toByteArray());
    }
  }

  private static AppendRequest byProtobuf(AppendItem item) {
    AppendRequest.Builder out =
        AppendRequest.newBuilder()
            .setStore(item.timeline().store())
            .setTimeline(WireValues.toWire(item.timeline().identifier()));
    io.tideline.proto.v1.Message message = WireValues.toWire(item.message());
    item.appendTime()
        .ifPresentOrElse(
            time -> out.setTimedMessage(AppendTimes.toWire(message, time)),
            () -> out.setMessage(message));
    item.messageKey().ifPresent(out::setMessageKey);
    item.expectedLastSequenceId().ifPresent(out::setExpectedLastSequenceId);
    item.firstAttemptTime()
        .ifPresent(time -> out.setFirstAttemptTimeMs(time.toEpochMilli()).setSendTimeMs(1L << 41));
    return out.build();
  }

  private static BatchAppendItem.Builder asSingleAppend(AppendItem item) {
    AppendRequest single = byProtobuf(item);
    BatchAppendItem.Builder wire =
        BatchAppendItem.newBuilder()
            .setTimeline(single.getTimeline())
            .setMessageKey(single.getMessageKey())
            .setFirstAttemptTimeMs(single.getFirstAttemptTimeMs());
    wire =
        single.hasTimedMessage()
            ? wire.setTimedMessage(single.getTimedMessage())
            : wire.setMessage(single.getMessage());
    return single.hasExpectedLastSequenceId()
        ? wire.setExpectedLastSequenceId(single.getExpectedLastSequenceId())
        : wire;
  }

  private AppendItem item() {
    List<Value> identifier = new ArrayList<>();
    for (int i = random.nextInt(Identifier.FIELDS_MAX); i >= 0; i--) {
      identifier.add(value(random.nextInt(3), 1));
    }
    Message.Builder message = Message.builder();
    for (int i = random.nextInt(5); i > 0; i--) {
      message.put(text(1), value(random.nextInt(7), 0));
    }
    AppendItem item =
        AppendItem.of(new TimelineKey("chats", Identifier.ofValues(identifier)), message.build());
    item = random.nextBoolean() ? item : item.withMessageKey("键" + number());
    item = random.nextBoolean() ? item : item.withExpectedLastSequenceId(number());
    item =
        random.nextBoolean()
            ? item
            : item.withAppendTime(Instant.ofEpochMilli(1L << random.nextInt(63)));
    return random.nextBoolean() ? item : item.withFirstAttemptTime(Instant.ofEpochMilli(number()));
  }

  private Value value(int kind, int lengthMin) {
    return switch (kind) {
      case 0 -> Value.of(text(lengthMin));
      case 1 -> Value.of(number());
      case 2 -> Value.of(new byte[length(lengthMin)]);
      case 3 -> Value.of(random.nextBoolean());
      case 4 -> Value.of((double) number());
      case 5 -> Value.of(List.of(text(0), text(0)).subList(0, random.nextInt(3)));
      default -> Value.of(new GeoPoint(random.nextInt(3), random.nextInt(3)));
    };
  }

  private String text(int lengthMin) {
    return List.of("a", "é", "键", "😀").get(random.nextInt(4)).repeat(length(lengthMin));
  }

  private int length(int min) {
    return min + (random.nextBoolean() ? 0 : random.nextInt(150));
  }

  private long number() {
    return random.nextInt(4) == 0 ? 0 : random.nextLong() >> random.nextInt(Long.SIZE);
  }
}
