package io.tideline.lab.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PacedWriterTest {

  @Test
  void writersThatWaitedTogetherGoBackToTheirOwnTurns() {
    assertThat(PacedWriter.nextTurn(0, 1_030, 200)).isEqualTo(1_200);
    assertThat(PacedWriter.nextTurn(100, 1_030, 200)).isEqualTo(1_100);
    assertThat(PacedWriter.nextTurn(100, 1_100, 200)).isEqualTo(1_300);
  }
}
