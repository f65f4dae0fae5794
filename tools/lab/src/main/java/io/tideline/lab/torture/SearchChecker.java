package io.tideline.lab.torture;

import io.tideline.lab.torture.History.Append;
import io.tideline.lab.torture.History.Content;
import io.tideline.lab.torture.History.Hit;
import io.tideline.lab.torture.History.Outcome;
import io.tideline.lab.torture.History.Search;
import io.tideline.lab.torture.History.Value;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Judges the searches of a history, and what the indexes hold in the end. */
final class SearchChecker {

  /** Findings told in words; the counts have all. */
  private static final int EXAMPLES_MAX = 20;

  private final History history;
  private final List<Content> timelines;
  private final List<String> examples = new ArrayList<>();
  private long due;
  private long missed;
  private long wrongHits;
  private long indexMismatches;

  private SearchChecker(History history, List<Content> timelines) {
    this.history = history;
    this.timelines = timelines;
  }

  /**
   * @param timelines what each timeline holds in the end
   * @param indexed by node: what a search for everything finds there in the end
   */
  static SearchVerdict check(
      History history, List<Content> timelines, Map<String, List<Hit>> indexed) {
    SearchChecker checker = new SearchChecker(history, timelines);
    List<Search> searches = history.searches();
    for (Search search : searches) {
      checker.checkHits(search);
      checker.checkComplete(search);
    }
    indexed.forEach(checker::checkIndex);
    return new SearchVerdict(
        searches.size(),
        checker.due,
        checker.missed,
        checker.wrongHits,
        checker.indexMismatches,
        List.copyOf(checker.examples));
  }

  private void checkHits(Search search) {
    Set<Value> found = new HashSet<>();
    for (Hit hit : search.hits()) {
      Optional<String> flaw = found.add(hit.value()) ? flaw(search, hit) : Optional.of("twice");
      if (flaw.isPresent()) {
        wrongHits++;
        tell("a search for " + search.wanted() + " found " + hit + " " + flaw.get());
      }
    }
  }

  /** Why the search should not have found it. */
  private Optional<String> flaw(Search search, Hit hit) {
    Value value = hit.value();
    if (!search.wanted().includes(hit.timeline(), value)) {
      return Optional.of("without asking for it");
    }
    List<Append> appends = history.appendsOf(value.writer(), value.number(), value.number() + 1);
    if (appends.isEmpty() || !explains(appends.getFirst(), hit)) {
      return Optional.of("though its append was " + appends);
    }
    long gone = search.gone(hit.timeline()).surelyThrough();
    return hit.sequenceId() <= gone
        ? Optional.of("though " + gone + " was trimmed before it began, or too old")
        : Optional.empty();
  }

  private boolean explains(Append append, Hit hit) {
    return append.timeline() == hit.timeline()
        && switch (append.outcome()) {
          case ACKNOWLEDGED -> append.sequenceId() == hit.sequenceId();
          case REFUSED -> false;
          case UNKNOWN -> staysUntilTrimmed(hit);
        };
  }

  private boolean staysUntilTrimmed(Hit hit) {
    Content content = timelines.get(hit.timeline());
    long index = hit.sequenceId() - content.firstRetained();
    return index < 0
        || (hit.sequenceId() < content.end()
            && content.values().get((int) index).equals(hit.value()));
  }

  /** All is found that was acknowledged before the search began, and was there until it ended. */
  private void checkComplete(Search search) {
    History.Wanted wanted = search.wanted();
    for (Append append : history.appendsOf(wanted.writer(), wanted.from(), wanted.to())) {
      if (append.outcome() != Outcome.ACKNOWLEDGED
          || append.value().number() > search.due()
          || !wanted.includes(append.timeline(), append.value())
          || append.sequenceId() <= search.gone(append.timeline()).perhapsThrough()) {
        continue;
      }
      due++;
      if (search.hits().stream().noneMatch(hit -> hit.value().equals(append.value()))) {
        missed++;
        tell("a search for " + wanted + " missed " + append + ", acknowledged before it began");
      }
    }
  }

  /** One hit for each row, and no other. */
  private void checkIndex(String node, List<Hit> hits) {
    Set<Hit> rows = new HashSet<>();
    for (int timeline = 0; timeline < timelines.size(); timeline++) {
      long sequenceId = timelines.get(timeline).firstRetained();
      for (Value value : timelines.get(timeline).values()) {
        rows.add(new Hit(timeline, sequenceId++, value));
      }
    }
    for (Hit hit : hits) {
      if (!rows.remove(hit)) {
        indexMismatches++;
        tell("in the end node " + node + " finds " + hit + " twice, or without such a row");
      }
    }
    for (Hit row : rows) {
      indexMismatches++;
      tell("in the end node " + node + " does not find " + row);
    }
  }

  private void tell(String finding) {
    if (examples.size() < EXAMPLES_MAX) {
      examples.add(finding);
    }
  }
}
