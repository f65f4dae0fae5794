package io.tideline.it.clients;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;

/** Makes the calls of the table through one client, and has no logic of its own. */
interface Driver extends AutoCloseable {

  /** Ends only what hangs. */
  Duration PATIENCE = Duration.ofSeconds(60);

  /** The reply to a request: an object with {@code ok} or {@code error}. */
  JsonNode call(JsonNode request) throws Exception;

  @Override
  void close();
}
