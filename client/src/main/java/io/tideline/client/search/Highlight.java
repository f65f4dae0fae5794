package io.tideline.client.search;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Where a TEXT field of a hit has matched. Nothing is escaped: for HTML, escape each span.
 *
 * @param field its name
 * @param fragments the whole text if it has at most 200 characters; else up to three parts of it,
 *     around the first matches
 */
public record Highlight(String field, List<Fragment> fragments) {

  public Highlight {
    fragments = List.copyOf(fragments);
  }

  /** The fragments with " … " between them, and each match between these two marks. */
  public String marked(String open, String close) {
    return fragments.stream()
        .map(fragment -> fragment.marked(open, close))
        .collect(Collectors.joining(" … "));
  }

  /** A part of a text: its spans in a row. */
  public record Fragment(List<Span> spans) {
    public Fragment {
      spans = List.copyOf(spans);
    }

    /** Its text, each match between these two marks. */
    public String marked(String open, String close) {
      return spans.stream()
          .map(span -> span.matched() ? open + span.text() + close : span.text())
          .collect(Collectors.joining());
    }
  }

  /** Text that has matched, or that lies between matches. */
  public record Span(String text, boolean matched) {}
}
