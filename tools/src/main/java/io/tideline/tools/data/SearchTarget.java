package io.tideline.tools.data;

import io.tideline.client.Identifier;
import io.tideline.client.StoreInfo;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.server.search.syntax.QueryFields;
import io.tideline.server.search.syntax.QuerySyntaxException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.query.QueryText;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What is searched for, and where: the same for hits and for groups. */
final class SearchTarget extends StoreTarget {
  @Parameters(
      index = "1..*",
      paramLabel = "QUERY",
      description = "What to find, best in single quotes; without it, everything.")
  private List<String> words = new ArrayList<>();

  @Option(names = "--meta", description = "Find timelines by their meta, instead of messages.")
  private boolean meta;

  @Option(
      names = {"-t", "--timeline"},
      paramLabel = "IDENTIFIER",
      description = "Search only this timeline; repeat for more.")
  private List<String> timelines = new ArrayList<>();

  @Option(
      names = "--prefix",
      paramLabel = "FIELDS",
      description = "Search only timelines whose identifier begins with these whole fields.")
  private @Nullable String prefix;

  @Option(
      names = "--where-meta",
      paramLabel = "QUERY",
      description = "Search only timelines whose meta matches this.")
  private @Nullable String whereMeta;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      defaultValue = "UTC",
      description =
          "Of times in the query and of histograms, like Asia/Shanghai or +08:00 (default:"
              + " ${DEFAULT-VALUE}).")
  private ZoneId zone;

  @Option(
      names = "--allow-partial",
      description = "If partitions cannot answer, show what the others have, and say so.")
  private boolean allowPartial;

  /** What was typed, read with the schemas of the store. */
  record Asked(
      String store, QueryFields fields, Query query, SearchScope scope, List<String> warnings) {}

  IndexKind kind() {
    return meta ? IndexKind.META : IndexKind.MESSAGES;
  }

  ZoneId zone() {
    return zone;
  }

  boolean allowsPartial() {
    return allowPartial;
  }

  Asked read(StoreInfo store, Instant now) {
    QueryFields fields = fields(store, kind());
    List<String> warnings = new ArrayList<>();
    Query query = parse("the query", String.join(" ", words), fields, now, warnings);
    return new Asked(store.name(), fields, query, scope(store, now, warnings), warnings);
  }

  private SearchScope scope(StoreInfo store, Instant now, List<String> warnings) {
    if (Stream.of(!timelines.isEmpty(), prefix != null, whereMeta != null)
            .filter(given -> given)
            .count()
        > 1) {
      throw wrong("give only one of --timeline, --prefix and --where-meta");
    }
    if (whereMeta != null) {
      return SearchScope.meta(
          parse("--where-meta", whereMeta, fields(store, IndexKind.META), now, warnings));
    }
    if (prefix != null) {
      return new SearchScope.Prefix(
          Identifier.ofValues(IdentifierText.parsePrefix(prefix, store.identifierSchema())));
    }
    return timelines.isEmpty()
        ? SearchScope.wholeStore()
        : SearchScope.timelines(
            timelines.stream()
                .map(text -> IdentifierText.parse(text, store.identifierSchema()))
                .toList());
  }

  private static QueryFields fields(StoreInfo store, IndexKind kind) {
    return QueryText.fields(IndexTarget.schemaOf(store, kind), kind);
  }

  private Query parse(
      String what, String text, QueryFields fields, Instant now, List<String> warnings) {
    try {
      QueryText.Parsed parsed = QueryText.parse(text, fields, now.atZone(zone));
      warnings.addAll(parsed.warnings());
      return parsed.query();
    } catch (QuerySyntaxException wrong) {
      throw new ToolException(
              ExitCode.USAGE,
              "column "
                  + wrong.column()
                  + " of "
                  + what
                  + ": "
                  + wrong.getMessage()
                  + "\n"
                  + QueryText.picture(text, wrong),
              "Text in double quotes is taken as it is. 'tideline search --help' shows the syntax.",
              wrong)
          .inLines();
    }
  }
}
