package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The checks against the last release accept the breaks that are listed for them. The changelog
 * must name each: the words of a name in backticks stand together in the listed line.
 */
final class BreaksTest {

  private static final Path CHECKOUT = Path.of("..");

  private static final List<String> FOLDERS =
      List.of(
          "client/src/released",
          "client/python/released",
          "client/typescript/released",
          "server/src/test/resources/golden",
          "integration-tests/src/test/resources/released");

  private static final Pattern WORD = Pattern.compile("[\\w-]+");

  @Test
  void theChangelogNamesEveryBreak() throws IOException {
    List<String> breaks = new ArrayList<>(excludes(Files.readString(CHECKOUT.resolve("pom.xml"))));
    for (String folder : FOLDERS) {
      try (Stream<Path> files = Files.list(CHECKOUT.resolve(folder))) {
        for (Path file : files.filter(one -> one.toString().endsWith("breaks.txt")).toList()) {
          breaks.addAll(Files.readAllLines(file));
        }
      }
    }

    assertThat(unnamed(breaks, Files.readString(CHECKOUT.resolve("CHANGELOG.md"))))
        .as("breaks that the changelog's newest section \"Breaking\" does not name in backticks")
        .isEmpty();
  }

  @Test
  void onlyAWholeNameInTheNewestSectionCounts() {
    String changelog =
        """
        # Changelog
        ## 2.0.0
        ### Breaking
        - `store alter --old` and `Messenger.react` are gone.
        ### Fixed
        - `--fixed` works.
        ## 1.0.0
        ### Breaking
        - `--earlier` is gone.
        """;
    List<String> named =
        List.of("tideline store alter --old", "io.tideline.client.Messenger#react(long)");
    List<String> others =
        List.of(
            "tideline store alter --older",
            "tideline store create --old",
            "tideline store alter --fixed",
            "tideline store alter --earlier");

    assertThat(unnamed(named, changelog)).isEmpty();
    assertThat(unnamed(others, changelog)).isEqualTo(others);
  }

  private static List<String> excludes(String pom) {
    String japicmp = matches("(?s)japicmp-maven-plugin(.*?)</plugin>", pom).getFirst();
    return matches("<exclude>(.*?)</exclude>", japicmp);
  }

  private static List<String> unnamed(List<String> breaks, String changelog) {
    String newest = matches("(?s)\n## (.*?)\n## ", changelog).getFirst();
    List<List<String>> names =
        matches("(?s)### Breaking(.*?)(?:\n###|\\z)", newest).stream()
            .flatMap(section -> matches("`([^`]+)`", section).stream())
            .map(BreaksTest::words)
            .filter(name -> !name.isEmpty())
            .toList();
    return breaks.stream()
        .filter(
            line ->
                names.stream().allMatch(name -> Collections.indexOfSubList(words(line), name) < 0))
        .toList();
  }

  private static List<String> words(String text) {
    return WORD.matcher(text).results().map(MatchResult::group).toList();
  }

  private static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(one -> one.group(1)).toList();
  }
}
