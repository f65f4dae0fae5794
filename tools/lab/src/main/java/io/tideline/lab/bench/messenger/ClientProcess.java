package io.tideline.lab.bench.messenger;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A program that calls through the TypeScript or the Python client of a checkout.
 *
 * <p>Its arguments are the nodes' addresses and the messenger's prefix. It prints "ready", and then
 * answers each line of JSON with one. It gets {@code call}, {@code callers} and {@code items}, and
 * gives {@code cpu_us}, {@code ms} and {@code answers}. It ends with its input.
 */
final class ClientProcess implements ClientPath {

  /** A client or its runtime is missing. The message says how to get it. */
  static final class NotInstalledException extends Exception {
    private static final long serialVersionUID = 1L;

    NotInstalledException(String why, String remedy) {
      super(why + "; " + remedy);
    }
  }

  private static final String GET_TYPESCRIPT =
      "install Node.js 26, and run `npm ci` in client/typescript";
  private static final String GET_PYTHON =
      "set TIDELINE_PYTHON to a Python with the packages of client/python/environment.yml, and run"
          + " client/python/hatch_build.py with it";

  private final Process process;

  private ClientProcess(Process process) {
    this.process = process;
  }

  static ClientPath typeScript(Path checkout, String addresses) throws NotInstalledException {
    Path client = checkout.resolve("client/typescript");
    String program = client.resolve("test/messenger.bench.ts").toString();
    ProcessBuilder command = new ProcessBuilder("node", program, addresses, OneCallBackend.PREFIX);
    return start(command, client.resolve("dist/index.js"), GET_TYPESCRIPT);
  }

  /**
   * @param mode "threads" or "asyncio"
   */
  static ClientPath python(Path checkout, String addresses, String interpreter, String mode)
      throws NotInstalledException {
    Path client = checkout.resolve("client/python");
    String program = client.resolve("bench/messenger.py").toString();
    ProcessBuilder command =
        new ProcessBuilder(interpreter, program, addresses, OneCallBackend.PREFIX, mode);
    command.environment().put("PYTHONPATH", client.resolve("src").toString());
    return start(command, client.resolve("src/tideline/_sync"), GET_PYTHON);
  }

  private static ClientPath start(ProcessBuilder command, Path built, String remedy)
      throws NotInstalledException {
    if (!Files.exists(built)) {
      throw new NotInstalledException("there is no " + built, remedy);
    }
    try {
      Process process = command.redirectError(ProcessBuilder.Redirect.INHERIT).start();
      if ("ready".equals(process.inputReader(UTF_8).readLine())) {
        return new ClientProcess(process);
      }
      process.destroyForcibly();
      throw new NotInstalledException(command.command().get(1) + " has not started", remedy);
    } catch (IOException e) {
      throw new NotInstalledException(String.valueOf(e.getMessage()), remedy);
    }
  }

  @Override
  public Done run(Call call, int callers, List<Item> items) throws IOException {
    ObjectNode job = Json.object().put("call", call.toString()).put("callers", callers);
    ArrayNode rows = job.putArray("items");
    for (Item item : items) {
      rows.addObject()
          .put("user", item.user())
          .put("conversation", item.conversation())
          .put("id", item.id())
          .put("text", item.text())
          .put("position", item.position());
    }
    Writer input = process.outputWriter(UTF_8);
    input.write(job + "\n");
    input.flush();

    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IOException("a client has ended in a " + call + "; its error is above");
    }
    ObjectNode done = Json.parseObject(line);
    return new Done(
        done.path("cpu_us").asDouble(),
        done.path("ms").asDouble(),
        done.path("answers")
            .valueStream()
            .map(answer -> answer.valueStream().map(JsonNode::asText).toList())
            .toList());
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    var _ = process.onExit().join();
  }
}
