package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Seeds;
import io.tideline.worlds.Names;
import io.tideline.worlds.World;
import io.tideline.worlds.World.Size;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Engines in worlds of all kinds ({@link World}) against sorted maps: whatever an owner writes, and
 * whenever the engine is flushed, merged, copied and reopened, it answers as the maps do.
 */
class EngineModelTest {

  @Test
  void worldsReachTheLimitOfKeys() {
    assertThat(Names.LONGEST.key(0)).hasSize(WriteBatch.KEY_BYTES_MAX);
  }

  @Test
  void enginesOfAnyWorldAnswerAsSortedMapsDo() throws Exception {
    long seed = Seeds.seedOr(24);
    WorldTrial.run(World.mixed(seed, 60, 12_000), "mixed");
    for (int i = 0; i < 20; i++) {
      WorldTrial.run(seed + i, Size.TINY);
    }
    WorldTrial.run(seed, Size.SMALL);
  }

  /** With {@code -Dtideline.worlds.seconds=N} goes on for so long, printing what it finds. */
  @Tag("long")
  @Test
  void enginesOfLargerWorldsDoToo() throws Exception {
    long seed = Seeds.seedOr(1);
    long seconds = Long.getLong("tideline.worlds.seconds", 0);
    if (seconds > 0) {
      WorldTrial.runFor(seconds, seed);
      return;
    }
    for (int i = 0; i < 3; i++) {
      WorldTrial.run(World.mixed(seed + i, 60, 12_000), "mixed");
    }
    for (int i = 0; i < 6; i++) {
      WorldTrial.run(seed + i, Size.SMALL);
    }
    for (int i = 0; i < (Seeds.isFullScale() ? 1_000 : 3); i++) {
      WorldTrial.run(seed + i, Size.MEDIUM);
    }
  }
}
