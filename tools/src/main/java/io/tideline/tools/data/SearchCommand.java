package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Projection;
import io.tideline.client.SearchClient;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.search.AggregateResult;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.SearchCoverage;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.query.ShapeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code tideline search}: finds messages or timelines, or counts them in groups. */
@Command(
    name = "search",
    description = "Find messages or timelines by their fields and by full text, or count them.",
    footer = {
      "",
      "The store needs an index: see 'tideline store index'. A query is made of:",
      "  lunch 天气                    words, in any text field; all must occur",
      "  #release  @ana  C++           found only with their signs",
      "  \"see you\"  \"see you\"~2        a phrase; with up to two words between",
      "  to:ana  to:(ana OR bo)        values of a field",
      "  a AND b  a OR b  NOT a  -a    with parentheses; AND binds more tightly than OR",
      "  size:[1 TO 5}  size:>=10      ranges: [ ] with the bound, { } without, * for none",
      "  time:2026-01  time:>now-7d    when it was appended; a date is its whole day",
      "  lun*  file:*.png  name:an?a   prefix, suffix, wildcards",
      "  file:*                        the field is there",
      "  place:near(31.2,121.5,5km)    or place:box(SOUTH,WEST,NORTH,EAST)",
      "A backslash takes the next character as it is. Write -- before arguments that begin with -.",
      "Text that is no query, like a URL or an error message, is searched as it is.",
      "",
      "With --output json: one hit or group per line, then {\"coverage\":{…}} with \"total\" and",
      "\"next_page_token\" if there are such.",
      "",
      "Examples:",
      "  tideline search chat 'sender:alice AND text:\"天气 不错\" AND time:[2026-01-01 TO *]'",
      "  tideline search chat lunch --timeline group:42 --context 2",
      "  tideline search chat lunch --where-meta members:ana --sort score --total",
      "  tideline search chat --meta 'name:friend*'",
      "  tideline search chat 'time:>now-7d' --histogram time:day --metric distinct:sender",
    })
public final class SearchCommand implements Callable<Integer> {
  /** What one call may ask for. */
  private static final int PAGE_HITS_MAX = 1_000;

  /** What a node returns on each side of a hit. */
  private static final int NEIGHBOURS_MAX = 20;

  /** These mean nothing to groups. */
  private static final List<String> HIT_OPTIONS =
      List.of("--sort", "--limit", "--page-token", "--all", "--fields", "--context");

  private final ToolContext context;
  @Mixin private SearchTarget target;
  @Spec private CommandSpec spec;
  @Unmatched private List<String> unknownOptions = new ArrayList<>();

  @Option(
      names = "--sort",
      paramLabel = "FIELD[:desc]",
      split = ",",
      hideParamSyntax = true,
      description =
          "Order, by up to 4 keys; also time, id, timeline, and score for the best first. Default:"
              + " the newest first, which is much the fastest.")
  private List<String> sort = new ArrayList<>();

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "N",
      description = "Hits of a page, up to 1000 (default: 20); 0 with --total only counts.")
  private @Nullable Integer limit;

  @Option(
      names = "--page-token",
      paramLabel = "TOKEN",
      description = "Go on after the page that ended with this; the search must be the same.")
  private String pageToken = "";

  @Option(names = "--all", description = "All pages.")
  private boolean all;

  @Option(names = "--total", description = "Count all hits.")
  private boolean total;

  @Option(
      names = "--fields",
      paramLabel = "NAME,…",
      split = ",",
      hideParamSyntax = true,
      description = "Only these fields of each hit.")
  private List<String> fields = new ArrayList<>();

  @Option(
      names = {"-C", "--context"},
      paramLabel = "N",
      description = "Show N entries before and after each message, up to 20.")
  private int neighbours;

  @Option(
      names = "--histogram",
      paramLabel = "FIELD:BUCKET",
      description =
          "Count in buckets instead of showing hits: time:day (minute to year), size:100,"
              + " time:15m (counted from 1970 in UTC, except 1h, 1d and 1w).")
  private List<String> histograms = new ArrayList<>();

  @Option(
      names = "--group-by",
      paramLabel = "FIELD",
      split = ",",
      hideParamSyntax = true,
      description = "Count for each value, or each timeline; up to 3 levels, after the histograms.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--metric",
      paramLabel = "FUNCTION:FIELD",
      split = ",",
      hideParamSyntax = true,
      description = "Compute count, min, max, sum, avg or distinct of a field, for each group.")
  private List<String> metrics = new ArrayList<>();

  public SearchCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    checkOptions();
    Output output = target.output(context);
    try (TidelineClient client = target.connect()) {
      StoreInfo store = client.stores().describe(target.store()).store();
      PageToken from = PageToken.parse(pageToken, context.wallClock().instant());
      SearchTarget.Asked asked = typed(() -> target.read(store, from.now()));
      asked.warnings().forEach(output::warn);
      if (aggregates()) {
        aggregate(client.search(), asked, output);
      } else {
        search(client.search(), asked, from, output);
      }
    }
    return ExitCode.OK;
  }

  private boolean aggregates() {
    return !histograms.isEmpty() || !groups.isEmpty() || !metrics.isEmpty();
  }

  private void checkOptions() {
    if (!unknownOptions.isEmpty()) {
      String unknown = unknownOptions.getFirst();
      throw unknown.startsWith("--")
          ? new UnmatchedArgumentException(spec.commandLine(), unknownOptions)
          : target.wrong(
              "there is no option '"
                  + unknown
                  + "'; write -- before a query with -WORD, and a blank between an option and its"
                  + " value");
    }
    for (String option : HIT_OPTIONS) {
      if (aggregates() && spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw target.wrong(option + " is for hits, not for --group-by, --histogram and --metric");
      }
    }
    if (limit != null && (limit < (total && !all ? 0 : 1) || limit > PAGE_HITS_MAX)) {
      throw target.wrong(
          "--limit must be 1 to " + PAGE_HITS_MAX + ", got " + limit + "; --all shows all hits");
    }
    if (neighbours < 0 || neighbours > NEIGHBOURS_MAX) {
      throw target.wrong("--context must be 0 to " + NEIGHBOURS_MAX + ", got " + neighbours);
    }
    if (neighbours != 0 && target.kind() == IndexKind.META) {
      throw target.wrong("--context is for messages, not for --meta");
    }
  }

  /** What cannot be read was typed wrong. */
  private <T> T typed(Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalArgumentException wrong) {
      throw target.wrong(wrong);
    }
  }

  private void search(
      SearchClient client, SearchTarget.Asked asked, PageToken from, Output output) {
    SearchSpec first = typed(() -> page(asked, from.ofNode(), total));
    HitTable table = new HitTable(first, target.kind(), output);
    SearchResult<ObjectNode> page = fetch(client, first);
    OptionalLong counted = page.total();
    Map<Long, SearchCoverage.Partition> missing = new TreeMap<>();
    long shown = 0;
    while (true) {
      table.print(page.hits());
      shown += page.hits().size();
      page.coverage().missing().forEach(part -> missing.put(part.partitionId(), part));
      if (!all || page.nextPageToken().isEmpty()) {
        break;
      }
      page = fetch(client, page(asked, page.nextPageToken().get(), false));
    }
    Optional<String> next =
        page.nextPageToken().map(token -> new PageToken(token, from.now()).write());
    end(output, sentence(shown, counted, next), List.copyOf(missing.values()), counted, next);
  }

  private SearchSpec page(SearchTarget.Asked asked, String token, boolean counts) {
    SearchSpec.Builder page =
        SearchSpec.builder(asked.store(), asked.query())
            .scope(asked.scope())
            .sort(
                sort.stream()
                    .map(key -> ShapeText.sortKey(key, asked.fields()))
                    .toArray(SortKey[]::new))
            .limit(limit != null ? limit : all ? PAGE_HITS_MAX : SearchSpec.LIMIT_DEFAULT)
            .pageToken(token)
            .projection(new Projection(fields, false))
            .neighbours(neighbours, neighbours)
            .highlight();
    if (counts) {
      page.exactTotal();
    }
    if (target.allowsPartial()) {
      page.allowPartial();
    }
    return page.build();
  }

  private SearchResult<ObjectNode> fetch(SearchClient client, SearchSpec page) {
    return target.kind() == IndexKind.META
        ? HitJson.ofMeta(client.meta(page), page)
        : HitJson.ofMessages(client.messages(page), page);
  }

  private static String sentence(long shown, OptionalLong total, Optional<String> next) {
    String hits =
        total.isPresent() && shown > 0 && total.getAsLong() != shown
            ? Humans.count(shown) + " of " + hits(total.getAsLong())
            : hits(total.orElse(shown));
    return hits + next.map(token -> "; for more add --all, or --page-token=" + token).orElse(".");
  }

  private static String hits(long count) {
    return count == 0 ? "No hits" : Humans.count(count) + (count == 1 ? " hit" : " hits");
  }

  private void aggregate(SearchClient client, SearchTarget.Asked asked, Output output) {
    AggregateSpec aggregation = typed(() -> aggregation(asked));
    AggregateResult result = client.aggregate(aggregation);
    GroupJson json = new GroupJson(aggregation, asked.fields(), target.zone());
    output.list(json.columns(), result.groups().stream().map(json::write), "");
    end(
        output,
        hits(result.total()) + ".",
        result.coverage().missing(),
        OptionalLong.of(result.total()),
        Optional.empty());
  }

  private AggregateSpec aggregation(SearchTarget.Asked asked) {
    AggregateSpec.Builder builder =
        AggregateSpec.builder(asked.store(), asked.query())
            .scope(asked.scope())
            .index(target.kind());
    histograms.forEach(
        text -> builder.groupBy(ShapeText.histogram(text, asked.fields(), target.zone())));
    groups.forEach(text -> builder.groupBy(ShapeText.groupBy(text, asked.fields())));
    metrics.forEach(text -> builder.metric(ShapeText.metric(text, asked.fields())));
    if (target.allowsPartial()) {
      builder.allowPartial();
    }
    return builder.build();
  }

  /** The last lines: how much was found, and what the answer covers. */
  private static void end(
      Output output,
      String sentence,
      List<SearchCoverage.Partition> missing,
      OptionalLong total,
      Optional<String> next) {
    if (output.isJson()) {
      ObjectNode last = Json.object();
      last.set("coverage", HitJson.coverage(missing));
      total.ifPresent(count -> last.put("total", count));
      next.ifPresent(token -> last.put("next_page_token", token));
      output.done("", last);
    }
    output.note(sentence);
    if (!missing.isEmpty()) {
      partial(missing).lines().forEach(output::warn);
    }
  }

  private static String partial(List<SearchCoverage.Partition> missing) {
    StringBuilder text =
        new StringBuilder("PARTIAL ANSWER: hits may be missing and counts too low. No answer from ")
            .append(missing.size())
            .append(missing.size() == 1 ? " partition." : " partitions.");
    for (SearchCoverage.Partition partition : missing) {
      if (!partition.detail().isEmpty()) {
        text.append(
            String.format(
                Locale.ROOT,
                "%n  partition %d, %s: %s",
                partition.partitionId(),
                StoreJson.lower(partition.answer()),
                partition.detail()));
      }
    }
    return text.toString();
  }
}
