package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.PublicMethods;
import org.junit.jupiter.api.Test;

final class MultiplexedServicesTest {

  @Test
  void theClientOffersAStreamExactlyTheMethodsThatTheProtosDeclare() {
    assertThat(PublicMethods.all())
        .filteredOn(method -> method.getType() == MethodDescriptor.MethodType.UNARY)
        .isNotEmpty()
        .allSatisfy(
            method ->
                assertThat(WireMultiplex.kindOf(method) != null)
                    .as(method.getFullMethodName())
                    .isEqualTo(MethodRule.of(method).isMultiplexed()));
  }
}
