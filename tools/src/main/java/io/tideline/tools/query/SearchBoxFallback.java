package io.tideline.tools.query;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineException;
import io.tideline.client.search.Query;
import io.tideline.server.search.text.NegativeNumbers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Searches with matches where cluster version 0.2 refuses search boxes. */
public final class SearchBoxFallback {
  /** A phrase, or a phrase or word that is excluded. */
  private static final Pattern OPERATOR =
      Pattern.compile(
          "(?<!\\S)(?:-?\"(?<phrase>[^\"]+)\"|(?!--|" + NegativeNumbers.REGEX + ")-(?<word>\\S+))");

  private SearchBoxFallback() {}

  /**
   * Runs a search, and once more without boxes if it is refused. Asking for the cluster's version
   * first would need the permission to monitor.
   *
   * @param search passes each of its queries through the operator that it is given
   */
  public static <T> T run(Function<UnaryOperator<Query>, T> search) {
    try {
      return search.apply(UnaryOperator.identity());
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.FEATURE_NOT_ACTIVE) {
        throw refused;
      }
      return search.apply(SearchBoxFallback::withoutBoxes);
    }
  }

  private static Query withoutBoxes(Query query) {
    if (query instanceof Query.Bool bool) {
      return new Query.Bool(
          withoutBoxes(bool.must()),
          withoutBoxes(bool.filter()),
          withoutBoxes(bool.mustNot()),
          withoutBoxes(bool.should()),
          bool.minimumShouldMatch());
    }
    return query instanceof Query.SearchBox box ? matches(box) : query;
  }

  private static List<Query> withoutBoxes(List<Query> queries) {
    return queries.stream().map(SearchBoxFallback::withoutBoxes).toList();
  }

  private static Query matches(Query.SearchBox box) {
    List<Query> wanted = new ArrayList<>();
    List<Query> excluded = new ArrayList<>();
    String text = box.text();
    boolean isPrefix = box.isPrefix();
    for (MatchResult piece : OPERATOR.matcher(text).results().toList()) {
      isPrefix &= piece.end() < text.length();
      String phrase = piece.group("phrase");
      (piece.group().startsWith("-") ? excluded : wanted)
          .add(
              phrase == null
                  ? match(box.field(), piece.group("word"))
                  : Query.phrase(box.field(), phrase));
    }
    String plain = OPERATOR.matcher(text).replaceAll("") + (isPrefix ? "*" : "");
    // Only the last word of a match can be a prefix, so each "word*" ends one.
    Arrays.stream(plain.split("(?<=\\*)\\s+"))
        .filter(words -> !words.isBlank())
        .forEach(words -> wanted.add(match(box.field(), words.strip())));
    if (wanted.isEmpty()) {
      return Query.not(Query.all());
    }
    excluded.forEach(query -> wanted.add(Query.not(query)));
    return wanted.size() == 1 ? wanted.getFirst() : Query.and(wanted);
  }

  private static Query match(String field, String words) {
    Query.Match match = Query.match(field, words);
    return words.endsWith("*") ? match.prefix() : match;
  }
}
