package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolContext;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.InstantSource;
import java.util.Map;

/** Runs the command line in this JVM, with an empty environment. */
public final class InProcessCli {

  private InProcessCli() {}

  /** Returns its output, followed by its messages. */
  public static String run(int exitCode, String command) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    ToolContext context =
        new ToolContext(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            false,
            100,
            Map.of(),
            InstantSource.system(),
            System::nanoTime);
    int ended = Main.execute(context, command.split(" "));
    String told = out.toString() + err;
    assertThat(ended).as(told).isEqualTo(exitCode);
    return told;
  }
}
