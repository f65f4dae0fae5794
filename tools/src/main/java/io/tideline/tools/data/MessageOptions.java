package io.tideline.tools.data;

import io.tideline.client.Message;
import io.tideline.server.config.TypedPaths;
import io.tideline.server.text.NotTextException;
import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code --field} and {@code --json}: the content of a message or of meta. */
public class MessageOptions {
  private static final String EITHER = "give the content either with --field or with --json";

  /** A node takes at most 3 MiB, and JSON writes a byte as at most six. */
  private static final int JSON_BYTES_MAX = 19 << 20;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = {"-f", "--field"},
      paramLabel = "NAME[:TYPE]=VALUE",
      description =
          "One field; repeat for more. Types: string (default), int64, double, bool, bytes (hex), list"
              + " (a,b,c), geo (latitude,longitude), json.")
  private List<String> fields = new ArrayList<>();

  @Option(
      names = "--json",
      paramLabel = "OBJECT",
      description =
          "All fields as one JSON object: strings, whole numbers (int64), other numbers (double),"
              + " booleans, lists of strings, {\"base64\":…}, {\"latitude\":…,\"longitude\":…}. Other objects and arrays are JSON values. @FILE reads it from a file, and @- from standard input.")
  private @Nullable String json;

  /** The message typed. */
  public final Message message(ToolContext context) {
    if (json == null && fields.isEmpty()) {
      throw wrong(EITHER);
    }
    return optionalMessage(context);
  }

  /** The message typed; without fields if none was. */
  public final Message optionalMessage(ToolContext context) {
    if (json != null && !fields.isEmpty()) {
      throw wrong(EITHER);
    }
    try {
      return json == null
          ? FieldText.parse(fields)
          : ValueJson.readMessage(text(json, context), this::checkNull);
    } catch (IllegalArgumentException wrong) {
      throw new ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
    }
  }

  /** Throws unless a field that is null may be left out. */
  void checkNull(String field) {}

  private static String text(String json, ToolContext context) {
    if (!json.startsWith("@")) {
      return json;
    }
    boolean isStandardInput = json.equals("@-");
    String name =
        isStandardInput
            ? "standard input"
            : TypedPaths.withHome(json.substring(1), context.environment());
    try {
      return isStandardInput
          ? TextInput.read(context.in(), "a message", JSON_BYTES_MAX)
          : TextInput.read(Path.of(name), "a message", JSON_BYTES_MAX);
    } catch (NotTextException wrong) {
      throw new ToolException(
          ExitCode.DATA, name + " " + wrong.getMessage(), "Give --json one JSON object.", wrong);
    } catch (IOException e) {
      throw new ToolException(
          ExitCode.NO_INPUT,
          name + " cannot be read (" + e.getClass().getSimpleName() + ")",
          "Check the path after --json @.",
          e);
    }
  }

  /** Says that something was typed wrong. */
  final ParameterException wrong(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
