package io.tideline.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads what one page of an inbox lacks of its conversations. One scan reads on through all gaps of
 * a conversation, and later gaps are answered from it. That matters in a MONOTONIC store: its ids
 * are far apart, so there is a gap before every entry.
 *
 * <p>Used once, by one thread.
 */
final class GapReads {

  /**
   * Entries kept for later gaps, for each one of the inbox's page: itself, and one that is missing.
   */
  private static final int KEPT_PER_REFERENCE = 2;

  /** What was read of a conversation, from the id behind {@code after} on. */
  private record Ahead(long after, Page page) {

    /** Not below what is retained: only the server knows whether a gap there had entries. */
    boolean covers(long id) {
      Coverage coverage = page.coverage();
      return id > after
          && id < coverage.nextSequenceId()
          && (!coverage.isTrimmed() || id >= coverage.firstRetainedSequenceId());
    }
  }

  private final TidelineClient client;
  private final InboxSyncSpec spec;
  private final Map<Identifier, List<InboxReference>> named = new HashMap<>();
  private final Set<InboxReference> copies;
  private final Map<Identifier, Ahead> ahead = new HashMap<>();

  /**
   * @param references what the entries of the inbox's page stand for
   * @param copies those of them that need no read
   */
  GapReads(
      TidelineClient client,
      InboxSyncSpec spec,
      List<InboxReference> references,
      Set<InboxReference> copies) {
    this.client = client;
    this.spec = spec;
    this.copies = copies;
    for (InboxReference reference : references) {
      named.computeIfAbsent(reference.conversation(), any -> new ArrayList<>()).add(reference);
    }
  }

  /**
   * As {@link #scan}, but without a call if an earlier one has read that far. It covers no id
   * behind {@code through}.
   */
  Page read(Identifier conversation, long after, long through, int entriesMax) {
    Ahead known = ahead.get(conversation);
    if (known != null && known.covers(after + 1)) {
      return part(known.page(), after, through, entriesMax, false);
    }
    List<InboxReference> references = named.getOrDefault(conversation, List.of());
    long end = references.stream().mapToLong(this::lastMissing).reduce(through, Math::max);
    if (end == through) {
      return gap(conversation, after, through, entriesMax);
    }
    Page page;
    try {
      page = scan(conversation, after, end, entriesMax);
    } catch (TidelineException e) {
      if (e.code() != ErrorCode.CORRUPTION) {
        throw e;
      }
      // The damage may lie behind this gap.
      return gap(conversation, after, through, entriesMax);
    }
    int keptMax = KEPT_PER_REFERENCE * references.size();
    ahead.put(conversation, new Ahead(through, part(page, through, end, keptMax, false)));
    return part(page, after, through, entriesMax, page.coverage().rewound());
  }

  /** A scan covers all that is trimmed, also behind its end; that may not be the user's. */
  private Page gap(Identifier conversation, long after, long through, int entriesMax) {
    Page page = scan(conversation, after, through, entriesMax);
    return part(page, after, through, entriesMax, page.coverage().rewound());
  }

  /** The entries behind {@code after} and up to {@code through}, or the first of them. */
  Page scan(Identifier conversation, long after, long through, int entriesMax) {
    return client.scanPage(
        ScanSpec.builder(spec.conversation(conversation))
            .from(after + 1)
            .to(through + 1)
            .pageSize(entriesMax)
            .build());
  }

  /** The id that a reference names, or the one before, if the page has no copy of it; else 0. */
  private long lastMissing(InboxReference reference) {
    long id = reference.sequenceId();
    if (!copies.contains(InboxReference.copyOf(reference.conversation(), id))) {
      return id;
    }
    return id == 1 || copies.contains(InboxReference.copyOf(reference.conversation(), id - 1))
        ? 0
        : id - 1;
  }

  /** What a scan of fewer ids would have brought, as far as a page knows it. */
  private static Page part(Page page, long after, long through, int entriesMax, boolean isRewound) {
    List<Entry> entries =
        page.entries().stream()
            .filter(entry -> entry.sequenceId() > after && entry.sequenceId() <= through)
            .toList();
    Coverage all = page.coverage();
    long next = Math.min(all.nextSequenceId(), through + 1);
    if (entries.size() > entriesMax) {
      next = entries.get(entriesMax).sequenceId();
      entries = entries.subList(0, entriesMax);
    }
    boolean hasMore = next <= Math.min(through, all.lastSequenceId());
    CoverageStatus status = hasMore ? CoverageStatus.MORE : CoverageStatus.COMPLETE;
    if (all.isTrimmed() && after + 1 < all.firstRetainedSequenceId()) {
      status = CoverageStatus.TRIMMED;
    }
    return new Page(
        entries,
        new Coverage(
            status,
            all.lastSequenceId(),
            all.firstRetainedSequenceId(),
            next,
            all.timelineExists(),
            hasMore,
            all.epoch(),
            isRewound));
  }
}
