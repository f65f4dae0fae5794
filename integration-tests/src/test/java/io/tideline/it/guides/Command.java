package io.tideline.it.guides;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A command of a page, in the words that a shell would give to its program.
 *
 * @param words the program first; {@code tideline} without its directory
 * @param shown what the page says that it prints; empty if it does not say
 */
record Command(List<String> words, String shown) {

  private static final Pattern WORD =
      Pattern.compile("#.*|(?:'[^']*'|\"[^\"]*\"|\\$\\([^)]*\\)|\\S)+");
  private static final Pattern QUOTED = Pattern.compile("'([^']*)'|\"([^\"]*)\"");
  private static final Pattern VARIABLE = Pattern.compile("[A-Z_]+=.*");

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
    List<String> words = new ArrayList<>();
    for (String word : WORD.matcher(line).results().map(MatchResult::group).toList()) {
      if (word.startsWith("#")) {
        break;
      } else if (word.equals("&&")) {
        commands.add(new Command(List.copyOf(words), ""));
        words.clear();
      } else if (!words.isEmpty()) {
        words.add(QUOTED.matcher(word).replaceAll("$1$2"));
      } else if (!VARIABLE.matcher(word).matches()) {
        words.add(word.endsWith("bin/tideline") ? "tideline" : word);
      }
    }
    words.remove("&");
    if (words.indexOf(">") >= 0) {
      words.subList(words.indexOf(">"), words.indexOf(">") + 2).clear();
    }
    if (!words.isEmpty()) {
      commands.add(new Command(List.copyOf(words), shown));
    }
    return commands;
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

  /** With these options, each followed by its value, in the place of its own of their names. */
  Command with(String... optionsAndValues) {
    List<String> changed = new ArrayList<>(words);
    for (int i = 0; i < optionsAndValues.length; i += 2) {
      int own = changed.indexOf(optionsAndValues[i]);
      if (own >= 0) {
        changed.set(own + 1, optionsAndValues[i + 1]);
      } else {
        changed.addAll(List.of(optionsAndValues[i], optionsAndValues[i + 1]));
      }
    }
    return new Command(List.copyOf(changed), shown);
  }

  @Override
  public String toString() {
    return String.join(" ", words);
  }
}
