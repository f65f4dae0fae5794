package io.tideline.tools.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class LocalClusterTest {

  @Test
  void onlyANodeBeyondLoopbackIsToldToBeOpen() {
    assertThat(place("127.0.0.1")).noneMatch(setting -> setting.startsWith("security."));
    assertThat(place("10.0.0.1")).contains("security.mode=open");
  }

  private static List<String> place(String address) {
    return LocalCluster.place(
        0,
        new LocalCluster.Hosts(List.of(address), List.of(List.of())),
        List.of(new NodePorts(1, 2, 3)));
  }
}
