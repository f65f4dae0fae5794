package io.tideline.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A driver in another language, which takes and gives one line of JSON for each call. */
final class ProcessDriver implements Driver {

  private static final JsonMapper JSON =
      JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  /** JavaScript's JSON.parse rounds longer integers. */
  private static final int EXACT_BITS = 53;

  private final List<String> command;
  private final Path errors;

  /** Null before the first call, and after a call that got no reply. */
  private @Nullable Process process;

  /**
   * @param errors the file for its standard error
   */
  ProcessDriver(List<String> command, Path errors) {
    this.command = List.copyOf(command);
    this.errors = errors;
  }

  @Override
  public JsonNode call(JsonNode request) throws IOException, InterruptedException {
    if (process == null) {
      process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    }
    Writer requests = process.outputWriter(UTF_8);
    BufferedReader replies = process.inputReader(UTF_8);
    String line = JSON.writeValueAsString(Trees.rewrite(request, ProcessDriver::tagged));
    FutureTask<JsonNode> exchange =
        new FutureTask<>(
            () -> {
              requests.append(line).append('\n').flush();
              String reply = replies.readLine();
              if (reply == null) {
                throw new IOException("the driver has ended");
              }
              return JSON.readTree(reply);
            });
    Thread.ofPlatform().name("driver").daemon().start(exchange);
    try {
      return Trees.rewrite(
          exchange.get(PATIENCE.toSeconds(), TimeUnit.SECONDS), ProcessDriver::untagged);
    } catch (ExecutionException | TimeoutException e) {
      close();
      throw new IOException(
          "no reply from " + command + ", which printed:\n" + Files.readString(errors), e);
    }
  }

  private static JsonNode tagged(JsonNode node) {
    return node.isIntegralNumber() && node.bigIntegerValue().abs().bitLength() > EXACT_BITS
        ? Trees.object().put("$int", node.asText())
        : node;
  }

  private static JsonNode untagged(JsonNode node) {
    return node.has("$int")
        ? BigIntegerNode.valueOf(new BigInteger(node.get("$int").asText()))
        : node;
  }

  @Override
  public void close() {
    if (process != null) {
      var _ = process.destroyForcibly().onExit().join();
      process = null;
    }
  }
}
