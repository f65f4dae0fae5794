package io.tideline.server.tablestore.call;

import com.google.protobuf.Message;

/**
 * One operation of Tablestore's API.
 *
 * @param name as in the request's path
 * @param prototype the default instance of its request
 */
public record Action<Q extends Message>(String name, Q prototype, Handler<Q> handler) {

  /** Blocks its virtual thread. It fails with an OtsException, or with a service's exception. */
  public interface Handler<Q> {
    Message handle(Q request, Call call);
  }
}
