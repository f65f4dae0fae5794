package io.tideline.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.backup.storage.TargetSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.io.TempDir;

/** A repository in a folder, and ways to look at it and to harm it. */
abstract class RepositoryFixture {
  @TempDir Path directory;

  Repository repository;
  SampleBackups samples;

  Path folder() {
    return directory.resolve("backups");
  }

  TargetSettings settings(boolean isEncrypted) throws IOException {
    Path key = Files.writeString(directory.resolve("key"), "0123456789abcdef".repeat(4));
    return TargetSettings.DEFAULTS.withKeyFile(isEncrypted ? key : null);
  }

  void create(boolean isEncrypted) throws IOException {
    repository =
        Repository.openOrCreate(folder().toString(), settings(isEncrypted), SampleBackups.CLUSTER);
    samples = new SampleBackups(repository);
  }

  List<String> names() throws IOException {
    try (Stream<Path> files = Files.walk(folder())) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> folder().relativize(file).toString())
          .sorted()
          .toList();
    }
  }

  void flip(String name, int bit) throws IOException {
    byte[] bytes = Files.readAllBytes(folder().resolve(name));
    bytes[bit / 8] ^= (byte) (1 << (bit % 8));
    Files.write(folder().resolve(name), bytes);
  }

  List<Verification.Problem> problems() throws IOException {
    return Verification.run(repository, ProgressListener.NONE).problems();
  }

  static AbstractThrowableAssert<?, ?> assertFails(Kind kind, ThrowingCallable call) {
    return assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            TargetException.class, e -> assertThat(e.kind()).as("%s", e).isEqualTo(kind));
  }
}
