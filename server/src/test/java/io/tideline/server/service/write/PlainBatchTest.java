package io.tideline.server.service.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.service.Samples;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Whatever is read without protobuf means the same as with it: commands and refusals. */
final class PlainBatchTest {

  private static final int ROUNDS =
      "full".equals(System.getProperty("tideline.scale")) ? 1_000_000 : 10_000;
  private static final int MESSAGE_BYTES_MAX = Limits.MESSAGE_BYTES_FLOOR;
  private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(1L << 40));
  private static final IdentifierType[] TYPES = {
    IdentifierType.IDENTIFIER_TYPE_STRING,
    IdentifierType.IDENTIFIER_TYPE_INT64,
    IdentifierType.IDENTIFIER_TYPE_BYTES
  };
  private static final List<String> LETTERS = List.of("a", "b", "\0", "\1", "é", "键", "\uffee");
  private static final long[] NUMBERS = {0, 1, 127, 128, 1L << 40, Long.MAX_VALUE - 1};

  private final long seed = Long.getLong("seed", 1);
  private final Random random = new Random(seed);

  /** One in so many choices is at or beyond a limit, or otherwise unusual; 0 for none. */
  private int oddness;

  private List<IdentifierField> schema = List.of();

  @Test
  void usualRequestsArePlain() throws Exception {
    for (int round = 0; round < ROUNDS / 10; round++) {
      assertThat(isPlainAndTheSame(request())).as("seed %d round %d", seed, round).isTrue();
    }
  }

  @Test
  void requestsAtAndBeyondTheLimits() throws Exception {
    oddness = 40;
    int plain = 0;
    for (int round = 0; round < ROUNDS / 2; round++) {
      plain += isPlainAndTheSame(request()) ? 1 : 0;
    }
    assertThat(plain).as("seed %d", seed).isBetween(ROUNDS / 20, ROUNDS * 9 / 20);
  }

  @Test
  void requestsThatProtobufWouldNotWrite() throws Exception {
    int plain = 0;
    for (int round = 0; round < ROUNDS; round++) {
      plain += isPlainAndTheSame(damage(request())) ? 1 : 0;
    }
    assertThat(plain).as("seed %d", seed).isBetween(ROUNDS / 50, ROUNDS * 9 / 10);
  }

  @Test
  void theLargestBatchesArePlainAndNoLarger() throws Exception {
    schema = Samples.schema(TYPES[0]);
    assertThat(isPlainAndTheSame(batch(Limits.BATCH_ITEMS_MAX, Samples.message("m")))).isTrue();
    assertThat(isPlainAndTheSame(batch(Limits.BATCH_ITEMS_MAX + 1, Samples.message("m"))))
        .isFalse();
    assertThat(isPlainAndTheSame(batch(1, Samples.messageOfSize(MESSAGE_BYTES_MAX)))).isTrue();
    assertThat(isPlainAndTheSame(batch(1, Samples.messageOfSize(MESSAGE_BYTES_MAX + 1)))).isFalse();
    Message large = Samples.messageOfSize(Limits.BATCH_BYTES_MAX / 4);
    assertThat(PlainBatch.read(batch(3, large).toByteArray(), Integer.MAX_VALUE)).isNotNull();
    assertThat(PlainBatch.read(batch(4, large).toByteArray(), Integer.MAX_VALUE)).isNull();
  }

  @Test
  void singleAppendsMeanTheSameToo() throws Exception {
    oddness = 40;
    int plain = 0;
    for (int round = 0; round < ROUNDS / 2; round++) {
      BatchAppendRequest batch = BatchAppendRequest.parseFrom(request());
      if (batch.getItemsCount() > 0) {
        ByteString single = firstOf(batch).toByteString();
        plain += isPlainAndTheSameAlone(round % 4 == 0 ? damage(single) : single) ? 1 : 0;
      }
    }
    assertThat(plain).as("seed %d", seed).isBetween(ROUNDS / 50, ROUNDS * 9 / 20);
  }

  @Test
  void messagesOfMembersMeanTheSameToo() throws Exception {
    oddness = 80;
    int plain = 0;
    for (int round = 0; round < ROUNDS / 10; round++) {
      BatchAppendRequest batch = BatchAppendRequest.parseFrom(request());
      if (batch.getItemsCount() > 0) {
        ByteString sent = ofMember(firstOf(batch));
        plain += isPlainAndTheSameAlone(round % 4 == 0 ? damage(sent) : sent) ? 1 : 0;
      }
    }
    assertThat(plain).as("seed %d", seed).isGreaterThan(ROUNDS / 250);
  }

  @Test
  void theSenderReplacesAFieldOfItsNameAndCountsForTheSize() throws Exception {
    schema = Samples.schema(TYPES[0]);
    Message forged =
        Message.newBuilder().putFields("b", Value.newBuilder().setInt64Value(1).build()).build();
    for (Message message : List.of(forged, Samples.messageOfSize(MESSAGE_BYTES_MAX))) {
      AppendRequest append = firstOf(BatchAppendRequest.parseFrom(batch(1, message)));
      assertThat(isPlainAndTheSameAlone(ofMember(append))).isTrue();
    }
  }

  private static ByteString ofMember(AppendRequest append) {
    AppendRequest.Builder sent = append.toBuilder().clearMessage();
    sent.getMemberMessageBuilder()
        .setMessage(append.getMessage())
        .getSenderBuilder()
        .setStringValue("ana");
    return sent.build().toByteString();
  }

  private static AppendRequest firstOf(BatchAppendRequest batch) {
    AppendRequest.Builder single = AppendRequest.newBuilder();
    for (var source : List.of(batch, batch.getItems(0))) {
      source
          .getAllFields()
          .forEach(
              (field, value) -> {
                if (!field.isRepeated()) {
                  single.setField(
                      AppendRequest.getDescriptor().findFieldByName(field.getName()), value);
                }
              });
    }
    return single.build();
  }

  private boolean isPlainAndTheSameAlone(ByteString bytes) throws InvalidProtocolBufferException {
    PlainAppend plain = PlainAppend.read(bytes.toByteArray(), MESSAGE_BYTES_MAX);
    if (plain != null) {
      AppendRequest parsed =
          DiscardUnknownFieldsParser.wrap(AppendRequest.parser()).parseFrom(bytes);
      assertThat(meaning(plain))
          .as("seed %d", seed)
          .isEqualTo(meaning(new SingleAppend.Parsed(parsed)));
      assertThat(((AppendRequest) plain.audited()).getTimeline()).isEqualTo(parsed.getTimeline());
    }
    return plain != null;
  }

  private List<Object> meaning(SingleAppend append) {
    try {
      TimelineValidator validator = new TimelineValidator(new MessageValidator(MESSAGE_BYTES_MAX));
      append.validate(validator);
      SingleAppend signed =
          append.sender() == null
              ? append
              : append.signed(
                  "b",
                  Value.newBuilder().setBytesValue(append.sender().toByteString()).build(),
                  validator);
      byte[] logged =
          CommandFormat.encode(new CommandBatch(0, List.of(signed.command(schema, CLOCK))));
      return List.of(append.store(), append.route(), ByteString.copyFrom(logged));
    } catch (FailureException refused) {
      return List.of(ErrorMapper.toItemError(refused.failure()));
    }
  }

  private ByteString batch(int items, Message message) {
    BatchAppendItem item =
        BatchAppendItem.newBuilder().setTimeline(timeline()).setMessage(message).build();
    return BatchAppendRequest.newBuilder()
        .setStore("im")
        .addAllItems(Collections.nCopies(items, item))
        .build()
        .toByteString();
  }

  private boolean isPlainAndTheSame(ByteString bytes) throws InvalidProtocolBufferException {
    PlainBatch plain = PlainBatch.read(bytes.toByteArray(), MESSAGE_BYTES_MAX);
    if (plain == null) {
      return false;
    }
    try {
      BatchAppendRequest parsed =
          DiscardUnknownFieldsParser.wrap(BatchAppendRequest.parser()).parseFrom(bytes);
      assertThat(meaning(plain)).isEqualTo(meaning(new Batch.Parsed(parsed)));
      assertThat(timelines((BatchAppendRequest) plain.audited())).isEqualTo(timelines(parsed));
      return true;
    } catch (InvalidProtocolBufferException | AssertionError e) {
      throw new AssertionError(
          "seed " + seed + ": " + HexFormat.of().formatHex(bytes.toByteArray()), e);
    }
  }

  private static List<TimelineId> timelines(BatchAppendRequest request) {
    return request.getItemsList().stream().map(BatchAppendItem::getTimeline).toList();
  }

  private List<Object> meaning(Batch batch) {
    try {
      batch.validate(new TimelineValidator(new MessageValidator(MESSAGE_BYTES_MAX)));
      List<Command> commands = new ArrayList<>();
      for (int place = 0; place < batch.count(); place++) {
        commands.add(batch.command(place, schema, CLOCK));
      }
      byte[] logged = CommandFormat.encode(new CommandBatch(0, commands));
      return List.of(batch.store(), batch.route(), ByteString.copyFrom(logged));
    } catch (FailureException refused) {
      return List.of(ErrorMapper.toItemError(refused.failure()));
    }
  }

  // --- Requests ---

  private boolean odd() {
    return oddness > 0 && random.nextInt(oddness) == 0;
  }

  private ByteString request() {
    IdentifierType[] types = new IdentifierType[1 + random.nextInt(Limits.IDENTIFIER_FIELDS_MAX)];
    for (int i = 0; i < types.length; i++) {
      types[i] = TYPES[random.nextInt(TYPES.length)];
    }
    schema = Samples.schema(types);
    BatchAppendRequest.Builder request =
        BatchAppendRequest.newBuilder().setStore(text(64)).setSendTimeMs(number());
    for (int i = odd() ? 0 : 1 + random.nextInt(3); i > 0; i--) {
      request.addItems(item());
    }
    if (random.nextBoolean()) {
      request.setRoute(
          RouteHint.newBuilder()
              .setPartitionId(number())
              .setRangeVersion(number())
              .setMembershipVersion(number()));
    }
    return request.build().toByteString();
  }

  private BatchAppendItem.Builder item() {
    BatchAppendItem.Builder item = BatchAppendItem.newBuilder().setFirstAttemptTimeMs(number());
    if (!odd()) {
      item.setTimeline(timeline());
    }
    boolean isTimed = random.nextBoolean();
    if (isTimed == odd()) {
      item.setMessage(message());
    }
    if (isTimed) {
      TimedMessage.Builder timed =
          item.getTimedMessageBuilder()
              .setAppendTimeMs(odd() ? number() : 1L << random.nextInt(63));
      if (!odd()) {
        timed.setMessage(message());
      }
    }
    if (random.nextBoolean()) {
      item.setMessageKey(text(Limits.MESSAGE_KEY_BYTES_MAX));
    }
    if (random.nextBoolean()) {
      item.setExpectedLastSequenceId(number());
    }
    return item;
  }

  private TimelineId.Builder timeline() {
    TimelineId.Builder timeline = TimelineId.newBuilder();
    int count = odd() ? random.nextInt(Limits.IDENTIFIER_FIELDS_MAX + 2) : schema.size();
    for (int i = 0; i < count; i++) {
      IdentifierValue.Builder field = timeline.addFieldsBuilder();
      int longest = Limits.IDENTIFIER_BYTES_MAX - 2;
      switch (i >= schema.size() || odd()
          ? IdentifierType.forNumber(random.nextInt(4))
          : schema.get(i).getType()) {
        case IDENTIFIER_TYPE_STRING -> field.setStringValue(text(longest));
        case IDENTIFIER_TYPE_INT64 -> field.setInt64Value(random.nextLong() >> random.nextInt(64));
        case IDENTIFIER_TYPE_BYTES -> field.setBytesValue(ByteString.copyFromUtf8(text(longest)));
        default -> {}
      }
    }
    return timeline;
  }

  private Message.Builder message() {
    Message.Builder message = Message.newBuilder();
    if (odd()) {
      for (int i = random.nextBoolean() ? 0 : PlainMessages.FIELDS_MAX + random.nextInt(2);
          i > 0;
          i--) {
        message.putFields("f" + i, Samples.text(""));
      }
      return message;
    }
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      String name = odd() ? "😀" : text(Limits.FIELD_NAME_BYTES_MAX);
      message.putFields(name, value().build());
    }
    return message;
  }

  private Value.Builder value() {
    Value.Builder value = Value.newBuilder();
    return switch (random.nextInt(odd() ? 10 : 6)) {
      case 0 -> value.setStringValue(random.nextBoolean() ? "" : text(MESSAGE_BYTES_MAX) + "😀");
      case 1 -> value.setInt64Value(random.nextBoolean() ? number() : Long.MIN_VALUE);
      case 2 -> value.setBoolValue(random.nextBoolean());
      case 3 -> value.setDoubleValue(odd() ? Double.NaN : random.nextBoolean() ? -0.0 : 1e308);
      case 4 -> value.setBytesValue(ByteString.copyFrom(new byte[random.nextInt(140)]));
      case 5 ->
          value.setStringListValue(
              StringList.newBuilder()
                  .addAllValues(List.of(text(10), "", "b").subList(0, random.nextInt(4))));
      case 6 -> value.setGeoPointValue(GeoPoint.newBuilder().setLatitude(random.nextInt(200)));
      case 7 -> value.setJsonValue(random.nextBoolean() ? "[null]" : "[");
      case 8 -> value.setStringValue(random.nextBoolean() ? "[null]" : "[").setIsJson(true);
      default -> value;
    };
  }

  private String text(int bytesMax) {
    if (odd()) {
      return random.nextInt(3) == 0 ? "" : "x".repeat(bytesMax + random.nextInt(2));
    }
    StringBuilder text = new StringBuilder();
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      text.append(LETTERS.get(random.nextInt(LETTERS.size())));
    }
    return text.toString();
  }

  private long number() {
    if (odd()) {
      return random.nextBoolean() ? -1 : Long.MAX_VALUE;
    }
    return NUMBERS[random.nextInt(NUMBERS.length)];
  }

  // --- Damage ---

  /** Changes something at any depth, and keeps the lengths around it right. */
  private ByteString damage(ByteString message) {
    List<ByteString> fields = fields(message);
    if (fields.isEmpty() || random.nextInt(8) == 0) {
      return damageBytes(message);
    }
    int place = random.nextInt(fields.size());
    ByteString field = fields.get(place);
    boolean hasLength = (field.byteAt(0) & 7) == 2;
    switch (random.nextInt(hasLength ? 24 : 5)) {
      case 0 -> fields.remove(place);
      case 1 -> fields.add(random.nextInt(fields.size() + 1), field);
      case 2 -> Collections.shuffle(fields, random);
      case 3 -> fields.set(place, padded(field));
      case 4 -> fields.set(place, damageBytes(field));
      default -> {
        ByteString content = damage(field.substring(numberEnd(field) + 1));
        fields.set(place, lengthDelimited(field.byteAt(0) >> 3, content));
      }
    }
    return ByteString.copyFrom(fields);
  }

  /** Each with its tag; none if the bytes are no message with small field numbers. */
  private static List<ByteString> fields(ByteString message) {
    List<ByteString> fields = new ArrayList<>();
    var in = message.newCodedInput();
    try {
      for (int start = 0; !in.isAtEnd(); start = in.getTotalBytesRead()) {
        int tag = in.readTag();
        if (tag > Byte.MAX_VALUE || (tag & 7) > 2 || !in.skipField(tag)) {
          return List.of();
        }
        fields.add(message.substring(start, in.getTotalBytesRead()));
      }
      return fields;
    } catch (java.io.IOException noMessage) {
      return List.of();
    }
  }

  private static ByteString lengthDelimited(int number, ByteString content) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(number, content)
        .build()
        .toByteString();
  }

  /** The last byte of the number or length behind the tag. */
  private static int numberEnd(ByteString field) {
    int last = 1;
    while (last < field.size() - 1 && field.byteAt(last) < 0) {
      last++;
    }
    return last;
  }

  /** With that number or length one byte longer than need be. */
  private static ByteString padded(ByteString field) {
    int last = numberEnd(field);
    return field
        .substring(0, last)
        .concat(ByteString.copyFrom(new byte[] {(byte) (field.byteAt(last) | 0x80), 0}))
        .concat(field.substring(last + 1));
  }

  private ByteString damageBytes(ByteString whole) {
    byte[] bytes = whole.toByteArray();
    if (bytes.length == 0) {
      return ByteString.copyFrom(new byte[] {(byte) random.nextInt(), 0});
    }
    int place = random.nextInt(bytes.length);
    if (random.nextInt(4) == 0) {
      return whole.substring(0, place);
    }
    bytes[place] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    return ByteString.copyFrom(bytes);
  }
}
