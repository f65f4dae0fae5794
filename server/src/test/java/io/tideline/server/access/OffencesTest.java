package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Offence;
import org.junit.jupiter.api.Test;

final class OffencesTest {
  @Test
  void fullListKeepsTheNewestAndCountsAll() {
    Offences offences = new Offences();

    for (int i = 0; i < 1_000; i++) {
      offences.add(new Offences.Kind("anonymous", "host" + i, "TLS", ""), i);
    }

    assertThat(offences.list()).hasSize(Offences.KINDS_MAX);
    assertThat(offences.list().getFirst().getAddress()).isEqualTo("host999");
    assertThat(offences.list().stream().mapToLong(Offence::getCount).sum()).isEqualTo(1_000);
  }
}
