package io.tideline.it.guides;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A command of a page.
 *
 * @param words as a shell would give them to its program, which is the first; {@code tideline}
 *     without its directory. Of a line that only sets variables: {@code export} and those
 * @param shown what the page says that it prints; empty if it does not say
 * @param written as on the page: with quotes, variables before it, redirections and "&"
 */
record Command(List<String> words, String shown, List<String> written) {

  private static final Pattern WORD =
      Pattern.compile("#.*|(?:'[^']*'|\"[^\"]*\"|\\$\\([^)]*\\)|\\S)+");
  private static final Pattern QUOTED = Pattern.compile("'([^']*)'|\"([^\"]*)\"");
  private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_]\\w*=.*");

  /** What only a shell understands, outside quotes. */
  private static final Pattern SYNTAX = Pattern.compile("[|;<>&()$`*\\\\~]");

  /** One of words that need no quotes. */
  Command(List<String> words, String shown) {
    this(words, shown, words);
  }

  /** Those of a block of commands, or of a session. */
  static List<Command> of(Block block) {
    String text = block.text().replace("\\\n", " ");
    List<Command> commands = new ArrayList<>();
    if (block.language().equals("console")) {
      for (String part : text.substring("$ ".length()).split("\n\\$ ")) {
        String[] lineAndOutput = (part + "\n").split("\n", 2);
        commands.addAll(of(lineAndOutput[0], lineAndOutput[1].strip()));
      }
    } else {
      text.lines().forEach(line -> commands.addAll(of(line, "")));
    }
    return commands;
  }

  /** Several if "&&" joins them; it is the last one that prints what is shown. */
  static List<Command> of(String line, String shown) {
    List<Command> commands = new ArrayList<>();
    List<String> written = new ArrayList<>();
    for (String word : WORD.matcher(line).results().map(MatchResult::group).toList()) {
      if (word.startsWith("#")) {
        break;
      } else if (word.equals("&&")) {
        commands.add(read(written, ""));
        written.clear();
      } else {
        written.add(word);
      }
    }
    if (!written.isEmpty()) {
      commands.add(read(written, shown));
    }
    return commands;
  }

  private static Command read(List<String> written, String shown) {
    List<String> words = new ArrayList<>();
    for (String word : withoutEnding(written)) {
      if (!words.isEmpty()) {
        words.add(QUOTED.matcher(word).replaceAll("$1$2"));
      } else if (!VARIABLE.matcher(word).matches()) {
        words.add(word.endsWith("/tideline") ? "tideline" : word);
      }
    }
    if (words.isEmpty()) {
      words.add("export");
      words.addAll(written);
    }
    return new Command(List.copyOf(words), shown, List.copyOf(written));
  }

  /** Without "&" at its end, and without "> FILE". */
  private static List<String> withoutEnding(List<String> written) {
    List<String> words = new ArrayList<>(written);
    if (words.getLast().equals("&")) {
      words.removeLast();
    }
    if (words.indexOf(">") >= 0) {
      words.subList(words.indexOf(">"), words.indexOf(">") + 2).clear();
    }
    return words;
  }

  String program() {
    return words.getFirst();
  }

  List<String> arguments() {
    return words.subList(1, words.size());
  }

  /** Whether its first words are these. */
  boolean begins(String beginning) {
    return (this + " ").startsWith(beginning + " ");
  }

  /** Whether it goes on beside the commands that follow. */
  boolean isInBackground() {
    return written.getLast().equals("&");
  }

  /** The file that its standard output goes to. */
  Optional<String> outputFile() {
    int arrow = written.indexOf(">");
    return arrow < 0 ? Optional.empty() : Optional.of(written.get(arrow + 1));
  }

  /** Whether it is more than its {@link #words} and {@link #outputFile}. */
  boolean needsShell() {
    return VARIABLE.matcher(written.getFirst()).matches()
        || withoutEnding(written).stream()
            .map(word -> QUOTED.matcher(word).replaceAll(quoted -> expands(quoted) ? "\\$" : ""))
            .anyMatch(word -> SYNTAX.matcher(word).find());
  }

  private static boolean expands(MatchResult quoted) {
    return quoted.group(2) != null && quoted.group(2).matches(".*[$`].*");
  }

  /** For a shell, in the foreground. */
  String line() {
    return String.join(" ", isInBackground() ? written.subList(0, written.size() - 1) : written);
  }

  /**
   * With these options in the place of its own of their names. Each is followed by its value, or
   * has the form {@code -Dname=value}.
   */
  Command with(String... options) {
    return new Command(with(words, options), shown, with(written, options));
  }

  private static List<String> with(List<String> own, String... options) {
    List<String> changed = new ArrayList<>(own);
    boolean isInBackground = changed.remove("&");
    for (int i = 0; i < options.length; i++) {
      String option = options[i];
      if (option.startsWith("-D")) {
        changed.removeIf(word -> word.startsWith(option.substring(0, option.indexOf('=') + 1)));
        changed.add(option);
      } else if (changed.contains(option)) {
        changed.set(changed.indexOf(option) + 1, options[++i]);
      } else {
        changed.addAll(List.of(option, options[++i]));
      }
    }
    if (isInBackground) {
      changed.add("&");
    }
    return List.copyOf(changed);
  }

  /** With each word changed. */
  Command map(UnaryOperator<String> change) {
    return new Command(
        words.stream().map(change).toList(), shown, written.stream().map(change).toList());
  }

  @Override
  public String toString() {
    return String.join(" ", words);
  }
}
