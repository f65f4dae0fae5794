package io.tideline.client;

import java.time.Duration;

/**
 * Is told of each request that a client has sent or tried to send: each attempt of a call, each
 * batch, each stream of a tail. See {@link TidelineClientBuilder#requestListener}.
 */
@FunctionalInterface
public interface RequestListener {

  /**
   * Called by many threads, before the answer goes on: it should be quick. What it throws is
   * logged.
   *
   * @param method of the gRPC contract, like "TimelineService/Append"
   * @param status name of the gRPC status code, like "OK"; a batch is OK also if items failed
   * @param duration from its beginning, with the wait for a connection
   */
  void ended(String method, String status, Duration duration);
}
