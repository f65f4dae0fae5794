package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ListConversationsResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ShortNameTest {
  @Test
  void namesOfAnyLengthAndKindAreRead() {
    List<Identifier> names = new ArrayList<>();
    for (int size = 1; size < 140; size++) {
      String text = "\n".repeat(size);
      names.addAll(
          List.of(
              Identifier.of(text),
              Identifier.of(text + "é"),
              Identifier.of(text, "b"),
              Identifier.of(size),
              Identifier.of(Value.of(new byte[size]))));
    }
    ListConversationsResponse.Builder reply = ListConversationsResponse.newBuilder();
    names.forEach(name -> reply.addConversationsBuilder().setTimeline(WireValues.toWire(name)));

    assertThat(
            WireConversations.read("chat", reply.build().toByteString(), token -> {})
                .conversations())
        .extracting(one -> one.timeline().identifier())
        .isEqualTo(names);
  }
}
