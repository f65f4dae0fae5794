package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Entry;
import io.tideline.client.search.Highlight;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.MetaHit;
import io.tideline.client.search.SearchCoverage;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchSpec;
import io.tideline.tools.cli.Json;
import java.util.List;
import java.util.function.Function;

/** Hits and coverages of searches as JSON objects. */
final class HitJson {
  private HitJson() {}

  static SearchResult<ObjectNode> ofMessages(SearchResult<MessageHit> page, SearchSpec spec) {
    return map(page, hit -> write(hit, spec));
  }

  static SearchResult<ObjectNode> ofMeta(SearchResult<MetaHit> page, SearchSpec spec) {
    return map(
        page, hit -> matched(MetaCommands.write(hit.meta()), hit.score(), hit.highlights(), spec));
  }

  private static <H> SearchResult<ObjectNode> map(
      SearchResult<H> page, Function<H, ObjectNode> write) {
    return new SearchResult<>(
        page.hits().stream().map(write).toList(),
        page.nextPageToken(),
        page.total(),
        page.coverage());
  }

  static boolean hasScores(SearchSpec spec) {
    return spec.sort().stream().anyMatch(key -> key.field().equals(IndexField.SCORE));
  }

  private static ObjectNode write(MessageHit hit, SearchSpec spec) {
    ObjectNode json =
        Json.object().put("timeline", IdentifierText.write(hit.timeline().identifier()));
    json.setAll(EntryJson.write(hit.entry()));
    if (spec.entriesBefore() > 0) {
      add(json.putArray("before"), hit.before());
      add(json.putArray("after"), hit.after());
      json.put("neighbours_cut", hit.neighboursCut());
    }
    return matched(json, hit.score(), hit.highlights(), spec);
  }

  private static void add(ArrayNode array, List<Entry> entries) {
    entries.forEach(entry -> array.add(EntryJson.write(entry)));
  }

  /** Adds how well and where it has matched: for each field its fragments, each a list of spans. */
  private static ObjectNode matched(
      ObjectNode json, float score, List<Highlight> highlights, SearchSpec spec) {
    if (hasScores(spec)) {
      json.put("score", score);
    }
    for (Highlight highlight : highlights) {
      ArrayNode fragments = json.withObjectProperty("highlights").putArray(highlight.field());
      for (Highlight.Fragment fragment : highlight.fragments()) {
        ArrayNode spans = fragments.addArray();
        for (Highlight.Span span : fragment.spans()) {
          spans.addObject().put("text", span.text()).put("matched", span.matched());
        }
      }
    }
    return json;
  }

  /** What an answer covers, given the partitions that are not in it. */
  static ObjectNode coverage(List<SearchCoverage.Partition> missing) {
    ObjectNode json = Json.object().put("partial", !missing.isEmpty());
    ArrayNode partitions = json.putArray("missing");
    for (SearchCoverage.Partition partition : missing) {
      partitions
          .addObject()
          .put("partition_id", partition.partitionId())
          .put("answer", StoreJson.lower(partition.answer()))
          .put("detail", partition.detail());
    }
    return json;
  }
}
