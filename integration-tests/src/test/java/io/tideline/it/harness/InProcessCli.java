package io.tideline.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolContext;
import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/** Runs the command line in this JVM, with an empty environment. */
public final class InProcessCli {

  private InProcessCli() {}

  /**
   * How a command has ended.
   *
   * @param text its output, followed by its messages
   */
  public record Told(int exitCode, String text) {

    /** The text of a command that must have ended so. */
    public String ended(int expected) {
      assertThat(exitCode).as(text).isEqualTo(expected);
      return text;
    }
  }

  /** Returns its output, followed by its messages. */
  public static String run(int exitCode, String command) {
    return run(List.of(command.split(" "))).ended(exitCode);
  }

  public static Told run(List<String> arguments) {
    return run(arguments, "");
  }

  /** With a text on standard input. */
  public static Told run(List<String> arguments, String input) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    ToolContext context =
        new ToolContext(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            OutputStream.nullOutputStream(),
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            false,
            100,
            Map.of(),
            InstantSource.system(),
            System::nanoTime);
    int exitCode = Main.execute(context, arguments.toArray(String[]::new));
    return new Told(exitCode, out.toString() + err);
  }
}
