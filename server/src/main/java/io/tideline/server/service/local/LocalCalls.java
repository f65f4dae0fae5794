package io.tideline.server.service.local;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.Store;
import io.tideline.server.service.error.FailureException;
import java.util.List;
import java.util.function.Function;

/**
 * The calls that one request to an adapter makes, as its caller and within its deadline. Each
 * passes the checks of a gRPC call: rights, limits, memory and audit.
 *
 * <p>Threading: methods block, and may be called by several virtual threads at once.
 */
public interface LocalCalls {

  /** Of one request, by {@link #mapConcurrently}. */
  int CONCURRENT_CALLS_MAX = 32;

  /** Calls whose replies, and whatever else they reserve, count only until it is closed. */
  interface Scope extends LocalCalls, AutoCloseable {
    /**
     * Notes work of the adapter itself, so that much of it takes turns with that of calls. One
     * thread does such work in a scope, after the scope's calls, and then closes it.
     *
     * @param bytes that are looked at, or what takes as long
     * @throws FailureException DEADLINE_EXCEEDED once nobody waits for the answer
     */
    void work(long bytes);

    @Override
    void close();
  }

  /**
   * Calls a unary method of the public API. Its reply counts as the request's memory until the
   * request ends.
   *
   * @throws FailureException as the method fails
   */
  <Q extends Message, R extends Message> R call(MethodDescriptor<Q, R> method, Q request);

  /** As {@link #call}, of a request in protobuf's wire format. The bytes must not change again. */
  <R extends Message> R callEncoded(MethodDescriptor<?, R> method, byte[] request);

  /**
   * Applies work that makes calls to all items, several at once, and returns the results in the
   * items' order. Once work has thrown, no further item begins; the first exception is thrown when
   * the others have ended. So work catches the failures that concern only its item.
   */
  <T, R> List<R> mapConcurrently(List<T> items, Function<? super T, ? extends R> work);

  /** Begins a scope, as for one page of a loop. */
  Scope scope();

  /**
   * Describes a store without the cost of a call. It is the same object until the store changes.
   * Another node's change may take a moment to show, but a new store is found at once.
   *
   * @throws FailureException STORE_NOT_FOUND; PERMISSION_DENIED without any right on that name
   */
  Store store(String name);

  /**
   * Counts memory that the adapter is about to use, until the request ends.
   *
   * @throws FailureException if the node has none to spare
   */
  void reserve(long bytes);

  /** Until the request's deadline; 0 once it has passed, or the caller has gone. */
  long remainingMillis();
}
