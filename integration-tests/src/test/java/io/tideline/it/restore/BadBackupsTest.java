package io.tideline.it.restore;

import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.ErrorCode;
import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.it.harness.Seed;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup that cannot be used gives a clear error, and leaves nothing behind. */
@Tag("slow")
final class BadBackupsTest {

  @TempDir private static Path shared;
  @TempDir private Path own;

  private static List<Fact> content;

  @BeforeAll
  static void backUp() throws Exception {
    SplittableRandom random = Seed.random("BadBackupsTest");
    try (TestNode node = TestNode.start(shared.resolve("source"));
        TidelineClient client = connect(node)) {
      var _ = client.stores().create(Chats.store("empty").build());
      var _ = client.stores().create(Chats.store("chat", "m").build());
      new Chats(client, "chat", List.of("a", "t"), random).change(40);
      content = Content.of(client, "chat");
      var _ = client.backups().create(shared.resolve("plain").toString());
    }
    try (TestNode node = start(shared.resolve("source"), "backup.key_file=" + key("right", 1));
        TidelineClient client = connect(node)) {
      var _ = client.backups().create(shared.resolve("encrypted").toString());
    }
  }

  @Test
  void aFlippedBitOrALostFileIsNamedWhicheverObjectItIs() throws Exception {
    SplittableRandom random = Seed.random("BadBackupsTest");
    Path target = shared.resolve("plain");
    Set<String> kinds = new HashSet<>();
    try (TestNode node = start(own.resolve("data"));
        TidelineClient client = connect(node)) {
      for (Path file : Places.files(target)) {
        byte[] sound = Files.readAllBytes(file);
        byte[] damaged = sound.clone();
        damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        try {
          Files.write(file, damaged);
          assertRefused(client, target, target.toString());
          Files.delete(file);
          assertRefused(client, target, target.toString());
        } finally {
          Files.write(file, sound);
        }
        kinds.add(target.relativize(file).getName(0).toString());
      }
      assertThat(kinds).contains("backups", "tables").hasSizeGreaterThan(2);
      Places.awaitNoPartitions(own.resolve("data"));

      var _ = client.restores().restore(RestoreSpec.from(target.toString()));
      assertThat(Content.of(client, "chat")).isEqualTo(content);
    }
  }

  @Test
  void anAbsentAnEmptyAndAForeignFolderAreRefusedAndLeftAlone() throws Exception {
    Path empty = Files.createDirectory(own.resolve("empty"));
    Path photos = Files.createDirectory(own.resolve("photos"));
    Path photo = Files.writeString(photos.resolve("beach.jpg"), "not a backup");
    try (TestNode node = start(own.resolve("data"));
        TidelineClient client = connect(node)) {
      for (Path target : List.of(own.resolve("absent"), empty, photos, photo)) {
        assertRefused(client, target, target.toString());
      }
    }
    assertThat(own.resolve("absent")).doesNotExist();
    assertThat(empty).isEmptyDirectory();
    assertThat(Places.files(photos)).containsExactly(photo);
  }

  @Test
  void onlyTheRightKeyOpensAnEncryptedBackup() throws Exception {
    Path target = shared.resolve("encrypted");
    for (String key : List.of("", key("wrong", 2).toString())) {
      try (TestNode node = start(own.resolve("data"), "backup.key_file=" + key);
          TidelineClient client = connect(node)) {
        assertRefused(client, target, "key");
      }
    }
    try (TestNode node = start(own.resolve("data"), "backup.key_file=" + key("right", 1));
        TidelineClient client = connect(node)) {
      var _ = client.restores().restore(RestoreSpec.from(target.toString()));
      assertThat(Content.of(client, "chat")).isEqualTo(content);
    }
  }

  @Test
  void aClusterOfAnEarlierVersionThanTheBackupRefuses() throws Exception {
    try (TestNode node = start(own.resolve("data"), "cluster.auto_finalize=false");
        TidelineClient client = connect(node)) {
      RestoreSpec spec = RestoreSpec.from(shared.resolve("plain").toString());
      assertThatThrownBy(() -> client.restores().restore(spec))
          .hasMessageContainingAll("this backup needs cluster version 0.8", "cluster finalize");
    }
  }

  private static void assertRefused(TidelineClient client, Path target, String words) {
    assertThatThrownBy(() -> client.restores().restore(RestoreSpec.from(target.toString())))
        .hasMessageContaining(words)
        .isInstanceOfSatisfying(
            TidelineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BACKUP_FAILED));
    assertThat(client.stores().listWithDropped()).isEmpty();
  }

  private static TestNode start(Path data, String... settings) throws Exception {
    return TestNode.start(TestNode.config(data).with(settings), InstantSource.system());
  }

  private static Path key(String name, long seed) throws Exception {
    byte[] key = new byte[32];
    new SplittableRandom(seed).nextBytes(key);
    return Files.writeString(shared.resolve(name + ".key"), HexFormat.of().formatHex(key));
  }
}
