package io.tideline.server.http;

import io.tideline.server.service.error.Failure;
import java.io.IOException;
import java.util.Map;

/** Speaks another product's protocol on an {@link AdapterPort}. */
public interface Adapter {

  /**
   * @param headers their names are sent as they are spelled here
   */
  record Reply(int status, Map<String, String> headers, byte[] body) {}

  /**
   * Blocks its virtual thread.
   *
   * @throws IOException if the caller has gone
   */
  Reply answer(AdapterRequest request) throws IOException;

  /** The answer to what the port itself refuses, which {@link #answer} has not seen. */
  Reply refusal(Failure why);
}
