package io.tideline.server.service.multiplex;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.tideline.server.access.MethodRule;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.rpc.ServedMethod;
import io.tideline.server.service.rpc.UnaryMethod;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A method whose calls a stream carries.
 *
 * @param odds of its attempts on the event loop; null unless it is a read that may be attempted
 */
record CarriedMethod(MethodRule rule, ServedMethod<?> served, @Nullable AtOnceOdds odds) {

  /** Whether its reply is its only effect. Streams between nodes also carry signals. */
  boolean mayReadAhead() {
    return rule.isMultiplexed();
  }

  /** By full name. Each is served by what serves its plain calls. */
  static Map<String, CarriedMethod> allOf(
      List<ServerServiceDefinition> services, Predicate<MethodRule> isCarried) {
    Map<String, CarriedMethod> carried = new HashMap<>();
    for (ServerServiceDefinition service : services) {
      for (ServerMethodDefinition<?, ?> bound : service.getMethods()) {
        MethodDescriptor<?, ?> method = bound.getMethodDescriptor();
        MethodRule rule = MethodRule.of(method);
        if (isCarried.test(rule) && bound.getServerCallHandler() instanceof UnaryMethod plain) {
          AtOnceOdds odds = plain.triesNetworkThread() ? new AtOnceOdds() : null;
          carried.put(method.getFullMethodName(), new CarriedMethod(rule, plain.served(), odds));
        }
      }
    }
    return carried;
  }
}
