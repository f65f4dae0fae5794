package io.tideline.it.guides;

import java.util.Optional;

/** What a fenced block outside the guides is, by the words after its fence. */
enum Kind {
  /** {@code sh}: commands, one a line. Each ends with exit code 0. */
  COMMANDS,

  /**
   * {@code console}: commands after "$ ", each with what it prints ({@link Printed}). With the mark
   * {@code figures}, any number may be another one.
   */
  SESSION,

  /** {@code java}: statements, which {@link Snippets} compiles and runs. */
  JAVA,

  /** {@code yaml}: a node's configuration. */
  CONFIGURATION,

  /** {@code json}, after {@code `name`:}: a file for the commands that follow. */
  FILE,

  /** {@code text usage}: commands with [options] and PLACEHOLDERS, which are parsed. */
  USAGE,

  /** {@code text}: a drawing, or output of no command on the page. */
  TEXT;

  static Optional<Kind> of(Block block) {
    return Optional.ofNullable(
        switch ((block.language() + " " + String.join(" ", block.marks())).strip()) {
          case "sh" -> COMMANDS;
          case "console", "console figures" -> SESSION;
          case "java" -> JAVA;
          case "yaml" -> CONFIGURATION;
          case "json" -> block.file().isEmpty() ? null : FILE;
          case "text usage" -> USAGE;
          case "text" -> TEXT;
          default -> null;
        });
  }
}
