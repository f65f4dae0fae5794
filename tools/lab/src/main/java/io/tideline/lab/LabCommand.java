package io.tideline.lab;

import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * What the commands for developers have in common: {@code --output}, how they refuse options, how
 * they tell what goes on, and how they round what they measure.
 */
public abstract class LabCommand implements Callable<Integer> {

  protected final ToolContext context;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec commandSpec;

  protected LabCommand(ToolContext context) {
    this.context = context;
  }

  protected final Output output() {
    return outputOptions.output(context);
  }

  /** Says what is being done, on standard error, whatever form the result has. */
  protected final void tell(String sentence) {
    context.err().println(sentence);
    context.err().flush();
  }

  /** Says that something was typed wrong. */
  protected final ParameterException wrong(String message) {
    return new ParameterException(commandSpec.commandLine(), message);
  }

  /** Says that something was typed wrong, as {@code cause} has noticed. */
  protected final ParameterException wrong(String message, IllegalArgumentException cause) {
    return new ParameterException(commandSpec.commandLine(), message, cause);
  }

  protected final void require(boolean holds, String otherwise) {
    if (!holds) {
      throw wrong(otherwise);
    }
  }

  protected final void requireInRange(String option, int value, int min, int max) {
    require(value >= min && value <= max, option + " " + value + " is outside " + min + ".." + max);
  }

  /** To two decimals: more would claim what was not measured. */
  public static double rounded(double value) {
    return Math.round(value * 100) / 100.0;
  }

  protected static double millis(Histogram micros, double percentile) {
    return rounded(micros.getValueAtPercentile(percentile) / 1e3);
  }

  /** A number with two decimals; a dash if absent. */
  protected static Column decimal(String title, String field) {
    return new Column(
        title,
        true,
        row ->
            row.has(field) ? String.format(Locale.ROOT, "%.2f", row.path(field).asDouble()) : "-");
  }

  /** Whether the command line names this option, be it with its default value. */
  protected final boolean given(String option) {
    return commandSpec.commandLine().getParseResult().hasMatchedOption(option);
  }
}
