package io.tideline.server.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.command.format.ByteKey;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ByteKeyTest {

  private static final int BLOCKS = 17;

  /** Under a second; minutes if each name is compared with all others. */
  @Test
  @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void namesWithOneHashAreNotSearchedOneByOne() {
    Set<ByteKey> keys = new HashSet<>();
    for (int number = 0; number < 1 << BLOCKS; number++) {
      StringBuilder name = new StringBuilder();
      for (int block = 0; block < BLOCKS; block++) {
        name.append((number >> block & 1) == 0 ? "Aa" : "BB");
      }
      keys.add(new ByteKey(name.toString().getBytes(UTF_8)));
    }
    assertThat(keys.stream().map(ByteKey::hashCode).distinct()).hasSize(1);
    assertThat(keys.size()).isEqualTo(1 << BLOCKS);
  }
}
