package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PortsTest {

  @Test
  void aPickTakesNoPortThatAnotherHasReserved() throws Exception {
    try (PortBlock other = PortBlock.claim(20_000, 32_000)) {
      Set<Integer> reserved = Stream.generate(other::take).limit(500).collect(Collectors.toSet());
      for (int pick = 0; pick < 300; pick++) {
        try (PortBlock own = Ports.claimBlock()) {
          assertThat(Ports.pickFree(own, InetAddress.getLoopbackAddress())).isNotIn(reserved);
        }
      }
    }
  }
}
