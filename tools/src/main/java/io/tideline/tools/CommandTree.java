package io.tideline.tools;

import java.util.Arrays;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * A command and those below it, before picocli has read their options: for all of them that takes a
 * third of a second.
 *
 * @param command annotated with {@link Command}, or a {@link CommandLine}
 */
record CommandTree(Object command, List<CommandTree> below) {

  /**
   * @param below each a command, or a tree
   */
  static CommandTree of(Object command, Object... below) {
    return new CommandTree(
        command,
        Arrays.stream(below).map(one -> one instanceof CommandTree tree ? tree : of(one)).toList());
  }

  /** With only the commands that arguments begin with, as far as they name any. */
  CommandLine toCommandLine(List<String> arguments) {
    CommandLine line = command instanceof CommandLine made ? made : new CommandLine(command);
    for (CommandTree one : below) {
      if (!arguments.isEmpty() && one.name().equals(arguments.getFirst())) {
        return line.addSubcommand(one.toCommandLine(arguments.subList(1, arguments.size())));
      }
    }
    below.forEach(one -> line.addSubcommand(one.toCommandLine(List.of())));
    return line;
  }

  private String name() {
    return command instanceof CommandLine made
        ? made.getCommandName()
        : command.getClass().getAnnotation(Command.class).name();
  }
}
