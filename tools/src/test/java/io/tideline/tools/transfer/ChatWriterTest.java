package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.Message;
import io.tideline.client.Value;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ChatWriterTest {
  private final FakeNode node = new FakeNode();
  private final AtomicLong nanos = new AtomicLong();

  @Test
  void acknowledgedStaysBeforeTheFirstLineStillOnItsWay() throws Exception {
    ChatWriter writer = writer(100, Duration.ofDays(1));
    writer.submit(line(1));
    node.hold();
    writer.submit(line(2));
    writer.submit(line(3));

    assertThat(writer.acknowledged().line()).isEqualTo(1);
    node.release();
    assertThat(writer.acknowledged().line()).isEqualTo(3);
    writer.drain();
  }

  @Test
  void givesUpWhenNothingIsAcknowledgedForLongerThanItsPatience() throws Exception {
    ChatWriter writer = writer(1, Duration.ofSeconds(30));
    node.hold();
    writer.submit(line(1));

    // One write is on its way, no second fits; each look at the clock is 10 s later.
    assertThatThrownBy(() -> writer.submit(line(2)))
        .isInstanceOfSatisfying(
            ToolException.class,
            gaveUp -> assertThat(gaveUp.exitCode()).isEqualTo(ExitCode.UNAVAILABLE))
        .hasMessageContaining("no write was acknowledged for");
    assertThat(node.held()).isEqualTo(1);
  }

  @Test
  void idsThatDoNotRiseAreAFailure() throws Exception {
    ChatWriter writer = writer(100, Duration.ofDays(1));
    writer.submit(line(1));
    writer.submit(line(2));
    node.timelines.clear();
    writer.submit(line(3));

    assertThatThrownBy(writer::drain)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("line 3")
        .hasMessageContaining("got id 1");
  }

  @Test
  void firstFailureNamesItsLineAndStopsTheWriter() throws Exception {
    ChatWriter writer = writer(100, Duration.ofDays(1));
    writer.submit(line(1));
    node.dieAfter(0);
    writer.submit(line(2));

    assertThatThrownBy(() -> writer.submit(line(3)))
        .isInstanceOf(ImportFailure.class)
        .hasMessage("line 2 could not be written: the node is away");
    assertThat(writer.acknowledged().line()).isEqualTo(1);
  }

  @Test
  void aLineWithMoreWritesThanFitGoesThroughAlone() throws Exception {
    ChatWriter writer = writer(1, Duration.ofDays(1));
    writer.submit(
        new ChatWriter.Submission(
            new ChatWriter.Position(1, "line 1", ""),
            new ChatMessage("c", "ana", 1, "x"),
            Optional.of("key"),
            true));
    writer.submit(line(2));
    writer.drain();

    assertThat(writer.counts()).isEqualTo(new ChatWriter.Counts(2, 0));
  }

  @Test
  void chatSurvivesTheWayIntoMessagesAndBack() throws Exception {
    ChatMessage chat =
        new ChatMessage(
            "c",
            "李娜",
            7,
            "你好",
            Json.parseObject("{\"a\":1,\"b\":2.5,\"c\":true,\"d\":[\"x\"],\"e\":\"y\"}"));

    assertThat(ChatMapping.toChat("c", ChatMapping.forConversation(chat), Instant.EPOCH).toJson())
        .isEqualTo(chat.toJson());
    Message withoutTime = Message.builder().put("sender", "ana").put("text", "x").build();
    assertThat(ChatMapping.toChat("c", withoutTime, Instant.ofEpochMilli(7)).timeMillis())
        .isEqualTo(7);
    Map<String, Value> fields = new HashMap<>(ChatMapping.forConversation(chat).fields());
    fields.put("conversation", Value.of("c"));
    Message naming = Message.of(fields);
    assertThat(ChatMapping.toChat("c", naming, Instant.EPOCH).toJson()).isEqualTo(chat.toJson());
    assertThatThrownBy(() -> ChatMapping.toChat("other", naming, Instant.EPOCH))
        .hasMessageContaining("field 'conversation'");
    assertThatThrownBy(() -> ChatMapping.toChat("c", Message.of("text", "x"), Instant.EPOCH))
        .hasMessageContaining("'sender'");
  }

  private ChatWriter writer(int inFlight, Duration patience) {
    return new ChatWriter(
        node,
        new ChatTarget("conversations"),
        new ChatWriter.Position(0, "", ""),
        nanos::get,
        inFlight,
        patience,
        () -> nanos.addAndGet(Duration.ofSeconds(10).toNanos()));
  }

  private static ChatWriter.Submission line(long number) {
    return new ChatWriter.Submission(
        new ChatWriter.Position(number, "line " + number, ""),
        new ChatMessage("c", "ana", number, "text " + number),
        Optional.of("key-" + number),
        false);
  }
}
