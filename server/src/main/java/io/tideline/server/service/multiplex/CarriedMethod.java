package io.tideline.server.service.multiplex;

import io.grpc.MethodDescriptor;
import io.tideline.server.access.MethodRule;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.slowlog.CallKind;

/**
 * A method whose calls a stream carries.
 *
 * @param field of its request in a call, and of its response in a reply
 * @param odds of its attempts on the event loop
 */
record CarriedMethod<Q>(
    int field,
    MethodRule rule,
    CallKind kind,
    RequestReader<Q> reader,
    Handler<Q> handler,
    AtOnceOdds odds) {

  CarriedMethod(
      int field, MethodDescriptor<?, ?> plain, RequestReader<Q> reader, Handler<Q> handler) {
    this(
        field,
        MethodRule.of(plain),
        CallKind.of(MethodRule.of(plain).name()),
        reader,
        handler,
        new AtOnceOdds());
  }
}
