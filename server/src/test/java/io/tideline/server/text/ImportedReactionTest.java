package io.tideline.server.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImportedReactionTest {
  @ParameterizedTest
  @CsvSource({
    "+1 5 ana bo, ana, +1 4 bo",
    "+1 2 anabel bo, ana, +1 2 anabel bo",
    "+1 2 bo Zoë Lind, Zoë Lind, +1 1 bo",
    "+1 1 Zoë Lind, Zoë, +1 1 Zoë Lind",
    "+1 2 Bo Berg Bo, Bo, +1 1 Bo Berg",
    "100 2 2 100, 100, 100 1 2",
    "ana 3, ana, ana 3"
  })
  void onlyTheUsersOwnNameGoes(String stored, String user, String expected) {
    assertThat(ImportedReaction.parse(stored).orElseThrow().without(user, Set.of("Bo Berg")).text())
        .isEqualTo(expected);
  }
}
