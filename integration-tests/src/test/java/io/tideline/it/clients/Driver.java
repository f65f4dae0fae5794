package io.tideline.it.clients;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.it.harness.PythonPackage;
import io.tideline.it.harness.TypeScriptPackage;
import java.nio.file.Path;
import java.time.Duration;

/** Makes the calls of the table through one client, and has no logic of its own. */
interface Driver extends AutoCloseable {

  /** Ends only what hangs. */
  Duration PATIENCE = Duration.ofSeconds(60);

  /**
   * @param directory gets what the client prints
   */
  static Driver of(String client, Path directory) {
    Path errors = directory.resolve(client + ".err");
    return switch (client) {
      case "java" -> new JavaDriver();
      case "typescript" -> new ProcessDriver(TypeScriptPackage.driver(), errors);
      case "python" -> new ProcessDriver(PythonPackage.driver(false, "auto"), errors);
      case "asyncio" -> new ProcessDriver(PythonPackage.driver(true, "auto"), errors);
      case "python-sockets" -> new ProcessDriver(PythonPackage.driver(false, "sockets"), errors);
      case "asyncio-sockets" -> new ProcessDriver(PythonPackage.driver(true, "sockets"), errors);
      default -> throw new IllegalArgumentException(client + " is no client");
    };
  }

  /** The reply to a request: an object with {@code ok} or {@code error}. */
  JsonNode call(JsonNode request) throws Exception;

  @Override
  void close();
}
