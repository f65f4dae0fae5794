package io.tideline.server.service.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.tideline.server.cluster.PeerCalls;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class IdCountingCallersTest {

  @ParameterizedTest
  @CsvSource({
    "tideline-java/0.2.0 grpc-java-netty/1.83.0, false, true",
    "shop tideline-java/7.1 grpc-java-netty/1.83.0, false, true",
    "grpc-java-netty/1.83.0, true, true",
    "grpc-java-netty/1.83.0, false, false",
    "tideline-java/0.2.0 grpc-java-netty/1.86.0, false, false",
    "grpc-java-netty/1.86.0, true, false",
    "tideline-python grpc-python/1.83.0, false, false",
    ", false, false"
  })
  void onlyJavaClientsAndNodesOf02CountIds(String agent, boolean isForwarded, boolean countsIds) {
    Metadata headers = new Metadata();
    if (agent != null) {
      headers.put(Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER), agent);
    }
    if (isForwarded) {
      headers.put(PeerCalls.FORWARDED_BY, "node-1");
    }

    assertThat(IdCountingCallers.countsIds(headers)).isEqualTo(countsIds);
  }
}
