package io.tideline.proto.net;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import java.util.List;
import org.junit.jupiter.api.Test;

class HostNamesTest {

  @Test
  void anAddressIsItsOwnAnswerAndAnInvalidOneHasNone() {
    assertThat(HostNames.addressesOf("127.0.0.2"))
        .containsExactly(InetAddresses.forString("127.0.0.2"));
    assertThat(HostNames.addressesOf("[::1::2]")).isEmpty();
  }

  @Test
  void loopbackIsKnownInEverySpelling() {
    assertThat(List.of("[::1]:1", "[0:0:0:0:0:0:0:1]:1", "127.0.0.2:1", "LocalHost:1"))
        .allMatch(HostNames::isLoopback);
    assertThat(List.of("[::]:1", "[fd00::1]:1", "[fe80::1%9]:1", "127.example:1", ""))
        .noneMatch(HostNames::isLoopback);
  }
}
