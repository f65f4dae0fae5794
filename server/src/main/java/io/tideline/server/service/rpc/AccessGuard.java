package io.tideline.server.service.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.tideline.proto.v1.Need;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.Permit;
import io.tideline.server.access.UserPermit;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.Marshallers;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.tls.PlainNodes;
import io.tideline.server.tls.Probation;
import io.tideline.server.tls.RequestFrames;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks the doorkeeper for every call, before its request is read. It stands before the whole
 * server, so a service that is added is behind it too; and {@link CallRunner} runs no call that has
 * not passed it.
 */
public final class AccessGuard implements ServerInterceptor {
  /** Bound while a call begins. */
  private static final ScopedValue<Permit> PERMIT = ScopedValue.newInstance();

  private final Doorkeeper door;
  private final CallRunner runner;
  private final PlainNodes plainNodes;
  private final Map<String, MethodRule> rules = new ConcurrentHashMap<>();

  /**
   * @param runner knows whether the node serves yet
   */
  public AccessGuard(Doorkeeper door, CallRunner runner, PlainNodes plainNodes) {
    this.plainNodes = plainNodes;
    this.door = door;
    this.runner = runner;
  }

  /** Of the call that begins in this thread. */
  static Permit permit() {
    return PERMIT.orElseThrow(() -> new IllegalStateException("the server has no AccessGuard"));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Permit permit;
    try {
      permit = door.isOpen() ? Doorkeeper.admitOpen(headers) : admit(call, headers);
    } catch (AccessRefusal | FailureException refusal) {
      return ClusterGuard.refuse(call, CallErrors.toFailure(refusal));
    }
    return ScopedValue.where(PERMIT, permit).call(() -> next.startCall(call, headers));
  }

  private Permit admit(ServerCall<?, ?> call, Metadata headers) {
    MethodDescriptor<?, ?> method = call.getMethodDescriptor();
    MethodRule rule = rules.computeIfAbsent(method.getFullMethodName(), name -> ruleOf(method));
    if (plainNodes.areTaken()
        && isAsOfANode(rule, headers)
        && plainNodes.admit(call.getAttributes())) {
      Probation.pass();
      return Permit.OPEN; // As that node gives to all.
    }
    if (rule.audience() == MethodRule.Audience.ACCOUNTS) {
      // Until then its accounts are those of the last flush: it would refuse a new token for good.
      runner.requireStarted();
    }
    Permit permit = door.admit(rule, headers, call.getAttributes());
    if (rule.audience() != MethodRule.Audience.ANYBODY) {
      Probation.pass();
    }
    InboundBudget.Arriving arriving = InboundBudget.current();
    if (arriving != null && !permit.isOfANode()) {
      arriving.isOf(permit.shareName());
    }
    if (arriving != null && permit instanceof UserPermit user) {
      arriving.isOfAUser(user);
      RequestFrames.watch(new UntrustedRequest(arriving, user), /* isOfAUser= */ true);
    } else if (arriving != null && rule.audience() == MethodRule.Audience.ANYBODY) {
      RequestFrames.watch(new UntrustedRequest(arriving, null), /* isOfAUser= */ false);
    }
    return permit;
  }

  private static boolean isAsOfANode(MethodRule rule, Metadata headers) {
    return rule.audience() == MethodRule.Audience.NODES
        || (headers.containsKey(PeerCalls.SENDER) && rule.need() != Need.NEED_SECURE);
  }

  private static MethodRule ruleOf(MethodDescriptor<?, ?> method) {
    MethodRule rule = MethodRule.of(method);
    if (rule.isAboutAStore() && !Marshallers.STREAM.equals(method.getRequestMarshaller())) {
      throw new IllegalStateException(
          rule.name() + " is not bound by a ServiceTable, so nobody would check its store");
    }
    return rule;
  }
}
