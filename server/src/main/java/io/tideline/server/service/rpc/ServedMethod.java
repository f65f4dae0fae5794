package io.tideline.server.service.rpc;

import io.grpc.MethodDescriptor;
import io.tideline.server.access.MethodRule;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.RefusalDelay;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.call.WriteHandler;
import io.tideline.server.slowlog.CallKind;
import org.jspecify.annotations.Nullable;

/**
 * How the calls of a method with one reply are served, whatever their transport.
 *
 * @param name for example "TimelineService/Append"
 * @param isRepeatable whether a request that was refused for want of a leader has done nothing, and
 *     may be handled again; see {@link CallContext#retriesAfterPause}
 * @param refusalDelay null if every refusal is told at once
 */
public record ServedMethod<Q>(
    String name,
    CallKind kind,
    boolean readsByLease,
    boolean isAdministration,
    RequestReader<Q> reader,
    Handler<Q> handler,
    boolean isRepeatable,
    @Nullable RefusalDelay refusalDelay) {

  /** Takes from the contract what it says of the method. */
  public static <Q> ServedMethod<Q> of(
      MethodDescriptor<?, ?> method,
      RequestReader<Q> reader,
      Handler<Q> handler,
      boolean isRepeatable,
      @Nullable RefusalDelay refusalDelay) {
    MethodRule rule = MethodRule.of(method);
    return new ServedMethod<>(
        rule.name(),
        CallKind.of(method),
        rule.readsByLease(),
        rule.isAdministration(),
        reader,
        handler,
        isRepeatable,
        refusalDelay);
  }

  /** The RPC metrics leave out forwarded writes, whether or not they come on a stream. */
  boolean isMeasured() {
    return !name.startsWith("ReplicaService/");
  }

  /** Whether its calls can be {@linkplain ServedCall#propose proposed}. */
  public boolean isWrite() {
    return handler instanceof WriteHandler;
  }

  Reply handle(Q request, CallContext context) throws Exception {
    return isRepeatable
        ? Handler.repeat(handler, request, context)
        : handler.handle(request, context);
  }
}
