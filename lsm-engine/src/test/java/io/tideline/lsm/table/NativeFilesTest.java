package io.tideline.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.invoke.MethodHandles;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class NativeFilesTest {

  @Test
  @EnabledOnOs(OS.LINUX)
  void aKilledProcessWouldLeaveNoFileOfLz4() throws Exception {
    MethodHandles.lookup().ensureInitialized(BlockCodec.class);

    assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
        .filteredOn(line -> line.contains("liblz4-java-"))
        .isNotEmpty()
        .allMatch(line -> line.endsWith("(deleted)"));
  }
}
