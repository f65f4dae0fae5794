package io.tideline.server.service.multiplex;

import io.grpc.MethodDescriptor;
import io.tideline.server.access.MethodRule;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.rpc.ServedMethod;

/**
 * A method whose calls a stream carries.
 *
 * @param field of its request in a call, and of its response in a reply
 * @param odds of its attempts on the event loop
 */
record CarriedMethod<Q>(int field, MethodRule rule, ServedMethod<Q> served, AtOnceOdds odds) {

  CarriedMethod(
      int field, MethodDescriptor<?, ?> plain, RequestReader<Q> reader, Handler<Q> handler) {
    this(
        field,
        MethodRule.of(plain),
        ServedMethod.of(plain, reader, handler, /* isRepeatable= */ true, /* refusalDelay= */ null),
        new AtOnceOdds());
  }
}
