package io.tideline.server.service.multiplex;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.access.MethodRule;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.rpc.ServedMethod;
import io.tideline.server.service.rpc.UnaryMethod;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A method whose calls a stream carries.
 *
 * @param odds of its attempts on the event loop; null unless it is a read that may be attempted
 * @param mayReadAhead whether its reply is its only effect, unlike that of a signal
 */
record CarriedMethod(
    MethodRule rule, ServedMethod<?> served, @Nullable AtOnceOdds odds, boolean mayReadAhead) {

  /** Those that applications call all day. */
  private static final Set<String> SERVICES =
      Set.of(
          TimelineServiceGrpc.SERVICE_NAME,
          MetaServiceGrpc.SERVICE_NAME,
          CursorServiceGrpc.SERVICE_NAME,
          MemberServiceGrpc.SERVICE_NAME,
          DeliveryServiceGrpc.SERVICE_NAME,
          InboxServiceGrpc.SERVICE_NAME,
          UserServiceGrpc.SERVICE_NAME,
          SearchServiceGrpc.SERVICE_NAME);

  static boolean isForClients(String service) {
    return SERVICES.contains(service);
  }

  /** By full name. Each is served by what serves its plain calls. */
  static Map<String, CarriedMethod> allOf(
      List<ServerServiceDefinition> services, Predicate<String> isCarried) {
    Map<String, CarriedMethod> carried = new HashMap<>();
    for (ServerServiceDefinition service : services) {
      for (ServerMethodDefinition<?, ?> bound : service.getMethods()) {
        MethodDescriptor<?, ?> method = bound.getMethodDescriptor();
        if (isCarried.test(method.getServiceName())
            && bound.getServerCallHandler() instanceof UnaryMethod plain) {
          AtOnceOdds odds = plain.isRead() ? new AtOnceOdds() : null;
          carried.put(
              method.getFullMethodName(),
              new CarriedMethod(
                  MethodRule.of(method),
                  plain.served(),
                  odds,
                  isForClients(method.getServiceName())));
        }
      }
    }
    return carried;
  }
}
