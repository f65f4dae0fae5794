package io.tideline.server.model;

import com.google.protobuf.ByteString;
import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.worlds.World;
import io.tideline.worlds.World.Size;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** Whose a store is: he names timelines and messages as one of the engine's worlds does. */
record Owner(World world, IdentifierType type) {

  /** Of one call's identifiers. */
  private static final int NAMES_BYTES_MAX = 400 << 10;

  static Owner draw(long seed) {
    World world = World.draw(seed, Seeds.isFullScale() ? Size.SMALL : Size.TINY);
    return new Owner(
        world,
        switch (world.names().field(0)) {
          case String _ -> IdentifierType.IDENTIFIER_TYPE_STRING;
          case Long _ -> IdentifierType.IDENTIFIER_TYPE_INT64;
          default -> IdentifierType.IDENTIFIER_TYPE_BYTES;
        });
  }

  /** All timelines there will be, in the order of their identifiers. */
  List<TimelineId> timelines() {
    int most = NAMES_BYTES_MAX / world.key(0).length;
    return IntStream.range(0, Math.clamp(world.timelines(), 3, most))
        .boxed()
        .sorted(Comparator.comparing(world::key, Arrays::compareUnsigned))
        .map(this::timeline)
        .toList();
  }

  private TimelineId timeline(int number) {
    IdentifierValue.Builder field = IdentifierValue.newBuilder();
    Object name = world.names().field(number);
    switch (name) {
      case String text -> field.setStringValue(text);
      case Long value -> field.setInt64Value(value);
      default -> field.setBytesValue(ByteString.copyFrom((byte[]) name));
    }
    return TimelineId.newBuilder().addFields(field).build();
  }

  Message message(Random random) {
    Message.Builder message = TestNode.message("v" + random.nextInt(3)).toBuilder();
    if (random.nextInt(4) == 0) {
      ByteString data = ByteString.copyFrom(world.value(random));
      message.putFields("data", Value.newBuilder().setBytesValue(data).build());
    }
    if (random.nextInt(3) == 0) {
      message.putAllFields(new Contents(random).toolCall());
    }
    return message.build();
  }
}
