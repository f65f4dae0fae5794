package io.tideline.client;

import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/** Blocking calls about one store. */
record StoreCalls(Caller caller, CallSettings settings, String store) {

  <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return Caller.await(caller.call(method, request, WriteKind.READ, store, settings), false);
  }

  /**
   * A write that may be repeated.
   *
   * @param timeline whose leader gets the call; null for any node
   */
  <Q, R> R write(MethodDescriptor<Q, R> method, Q request, @Nullable TimelineKey timeline) {
    return Caller.await(
        caller.call(method, request, WriteKind.REPEATABLE, store, timeline, settings), true);
  }
}
