package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.TimeFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckpointTest {
  private static final Checkpoint CHECKPOINT =
      new Checkpoint(
          new Checkpoint.Target("c-1", 7, 0),
          1_000,
          "abcd",
          1_234,
          51_000,
          new TimeFormat(Optional.of(TimeFormat.Unit.S), Optional.of(ZoneId.of("Europe/Berlin"))),
          900);

  @TempDir Path directory;

  @Test
  void comesBackAsWritten() throws IOException {
    Path file = directory.resolve("checkpoint");
    CHECKPOINT.write(file);

    assertThat(Checkpoint.read(file)).contains(CHECKPOINT);
    assertThat(Checkpoint.read(directory.resolve("absent"))).isEmpty();
  }

  @Test
  void formatIsStable() throws IOException {
    Path file = directory.resolve("checkpoint");
    CHECKPOINT.write(file);

    assertThat(file)
        .hasContent(
            "{\"format\":\"tideline-import-checkpoint\",\"version\":2,\"cluster_id\":\"c-1\","
                + "\"conversations_store_id\":7,\"line\":1000,"
                + "\"chain\":\"abcd\",\"end_line\":900,\"attempted_since_ms\":1234,"
                + "\"line_keys_through\":51000,"
                + "\"time_unit\":\"s\",\"time_zone\":\"Europe/Berlin\"}\n");
  }

  @Test
  void oneOfAnImportThatFilledInboxesIsRead() throws IOException {
    String ofRelease07 =
        "{\"format\":\"tideline-import-checkpoint\",\"version\":2,\"cluster_id\":\"c-1\","
            + "\"conversations_store_id\":7,\"inbox_store_id\":8,\"inbox_cap\":20,\"line\":1000,"
            + "\"chain\":\"abcd\",\"end_line\":900,\"attempted_since_ms\":1234,"
            + "\"line_keys_through\":51000,"
            + "\"time_unit\":\"s\",\"time_zone\":\"Europe/Berlin\"}\n";
    Path file = Files.writeString(directory.resolve("checkpoint"), ofRelease07);

    assertThat(Checkpoint.read(file)).contains(CHECKPOINT);
    assertThat(CheckpointFiles.of(CHECKPOINT.target(), file)).isEqualTo(file);
  }

  @Test
  void version1IsRead() throws IOException {
    String unfinished =
        "{\"format\":\"tideline-import-checkpoint\",\"version\":1,\"cluster_id\":\"c-1\","
            + "\"conversations_store_id\":7,\"inbox_store_id\":8,\"inbox_cap\":20,\"line\":1000,"
            + "\"offset\":99999,\"chain\":\"abcd\",\"attempted_through\":51000,"
            + "\"attempted_since_ms\":1234,\"input_bytes\":500000}\n";
    Path file = directory.resolve("checkpoint");
    Checkpoint.Target target = CHECKPOINT.target();

    assertThat(Checkpoint.read(Files.writeString(file, unfinished)))
        .contains(new Checkpoint(target, 1_000, "abcd", 1_234, 51_000, TimeFormat.MILLIS, 0));
    assertThat(Checkpoint.read(Files.writeString(file, unfinished.replace("51000", "1000"))))
        .contains(new Checkpoint(target, 1_000, "abcd", 0, 0, TimeFormat.MILLIS, 1_000));
  }

  @Test
  void replacingIsAllOrNothing() throws IOException {
    Path file = directory.resolve("checkpoint");
    CHECKPOINT.write(file);
    // A crash while writing the next one leaves a torn temporary file beside it.
    Files.writeString(directory.resolve("checkpoint.tmp"), "{\"format\":\"tidel");

    assertThat(Checkpoint.read(file)).contains(CHECKPOINT);

    Checkpoint next =
        new Checkpoint(CHECKPOINT.target(), 2_000, "ef", 1_234, 0, TimeFormat.UNKNOWN, 0);
    next.write(file);
    assertThat(Checkpoint.read(file)).contains(next);
    assertThat(directory.resolve("checkpoint.tmp")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{\"format\":\"tideline-imp | is damaged",
        "`` | is damaged",
        "{\"format\":\"other\"} | is not a checkpoint",
        "{\"format\":\"tideline-import-checkpoint\",\"version\":3} | has version 3",
      })
  void whatIsNotACheckpointIsRefusedWithWhatToDo(String content, String reason) throws IOException {
    Path file = Files.writeString(directory.resolve("checkpoint"), content);

    assertThatThrownBy(() -> Checkpoint.read(file))
        .hasMessageContaining(file.toString())
        .hasMessageContaining(reason);
  }

  @Test
  void keysNameThePositionAndEverythingBeforeIt() {
    LineKeys first = new LineKeys();
    LineKeys same = new LineKeys();
    LineKeys other = new LineKeys();
    byte[] a = "a".getBytes(StandardCharsets.UTF_8);
    byte[] b = "b".getBytes(StandardCharsets.UTF_8);

    String keyA = first.next(a);
    String keyAA = first.next(a);

    assertThat(keyA).hasSize(22).isEqualTo(same.next(a));
    assertThat(keyAA).isNotEqualTo(keyA).isEqualTo(same.next(a));
    assertThat(first.chain()).isEqualTo(same.chain());
    other.next(b);
    assertThat(other.next(a)).isNotEqualTo(keyAA);
  }

  /** Else an import that goes on after an upgrade would write its last lines twice. */
  @Test
  void keysAreTheSameInEveryVersion() {
    LineKeys keys = new LineKeys();
    keys.next("a".getBytes(StandardCharsets.UTF_8));

    assertThat(keys.next("bc".getBytes(StandardCharsets.UTF_8)))
        .isEqualTo("TKnHQwR3Ykxf8nR08htEMw");
    assertThat(keys.chain())
        .isEqualTo("4ca9c7430477624c5ff27474f21b44331792e26e984c59cba7e3702e68cf8058");
  }

  /** Else an import that goes on after an upgrade could write its last lines twice. */
  @Test
  void messageKeysAreTheSameInEveryVersion() {
    MessageIdentity identity = MessageIdentity.of(new ChatMessage("c", "ana", 7, "é"));
    ConversationKeys keys = new ConversationKeys();

    assertThat(keys.next(identity, 7)).isEqualTo("dLpOxMlJU3mL4o8058H3KA");
    assertThat(keys.next(identity, 7)).isEqualTo("dLpOxMlJU3mL4o8058H3KA.0.1");
    keys.next(MessageIdentity.of(new ChatMessage("c", "ana", 8, "é")), 8);
    assertThat(keys.next(identity, 7)).isEqualTo("dLpOxMlJU3mL4o8058H3KA.1.0");
  }

  @Test
  void lineBreaksCannotBeMovedWithoutChangingKeys() {
    LineKeys one = new LineKeys();
    one.next("ab".getBytes(StandardCharsets.UTF_8));
    String split = one.next("c".getBytes(StandardCharsets.UTF_8));
    LineKeys two = new LineKeys();
    two.next("a".getBytes(StandardCharsets.UTF_8));

    assertThat(two.next("bc".getBytes(StandardCharsets.UTF_8))).isNotEqualTo(split);
  }
}
