package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.LabCommand;
import io.tideline.server.replica.PartitionLoad;
import io.tideline.tools.cli.Json;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

/**
 * What {@code bench hot-range} does and measures, the same for real nodes and for simulated ones.
 * Nine of ten messages go to a tenth of the timelines, which is another tenth after a while.
 */
public final class HotRanges {

  public static final int RANGES_MAX = 10;

  /** Timelines of the hot range. */
  public static final int TIMELINES = 90;

  /** Timelines of all ranges; one that is not hot comes before each range. */
  public static final int TIMELINES_MAX = RANGES_MAX * (TIMELINES + 1);

  /**
   * What each timeline gets that is written to.
   *
   * @param rate messages a second
   * @param valueBytes of a message
   */
  public record Traffic(double rate, int valueBytes) {

    /**
     * Few calls, so that five nodes and their client fit two processors. Large messages, for with
     * less load the nodes would differ by less than the balancer cares about.
     */
    public static final Traffic DEFAULT = new Traffic(RATE, VALUE_BYTES);

    /** A second, as nodes count it. */
    public double load() {
      return rate * PartitionLoad.ofWrite(valueBytes);
    }
  }

  // Of the default traffic.
  static final int RATE = 1;
  static final int VALUE_BYTES = 10 << 10;

  /** With it a hot range with the default traffic is split into five. */
  public static final int SPLIT_LOAD = 225;

  public static final int POLL_MILLIS = 250;

  /**
   * Before the first range, with nine tenths of the load missing: a new partition is left as it is
   * for ten seconds, and JVMs get warm.
   */
  public static final int WARM_UP_MILLIS = 12_000;

  /** Prime to the number of ranges, so that each is hot once and none beside the one before. */
  private static final int STEP = 3;

  /** The busiest node has so much more than the mean at most when a range is relieved. */
  private static final double RELIEVED = 1.5;

  private HotRanges() {}

  /** The range that is hot in a turn, from 0. */
  public static int range(int turn) {
    return turn * STEP % RANGES_MAX;
  }

  /** The first hot timeline of a range. */
  public static int first(int range) {
    return range * (TIMELINES + 1) + 1;
  }

  /** Timelines that are written to while a range is hot: its own, and one beside each range. */
  public static IntStream written(int range) {
    return IntStream.concat(
        IntStream.range(0, RANGES_MAX).map(one -> first(one) - 1),
        IntStream.range(first(range), first(range) + TIMELINES));
  }

  /**
   * What one range did.
   *
   * @param relief seconds until it was relieved for good; the whole time if it never was
   * @param shares busiest node by mean node, each second: by what is written to the partitions that
   *     they lead
   * @param load of all partitions, in the end, as their leaders count it
   */
  public record Range(
      int range,
      double relief,
      boolean isRelieved,
      List<Double> shares,
      int partitions,
      long load) {

    public Range {
      shares = List.copyOf(shares);
    }

    /** In the end. */
    public double busiestToMean() {
      return shares.getLast();
    }

    public ObjectNode toJson() {
      ObjectNode json = Json.object().put("range", range);
      if (isRelieved) {
        json.put("relief_s", LabCommand.rounded(relief));
      }
      json.put("busiest_to_mean", LabCommand.rounded(busiestToMean()));
      json.put("partitions", partitions);
      json.put("load", load);
      var over = json.putArray("busiest_to_mean_each_s");
      shares.forEach(share -> over.add(LabCommand.rounded(share)));
      return json;
    }

    /**
     * What {@link #toJson} gave.
     *
     * @param seconds how long the range was hot
     */
    public static Range of(JsonNode json, int seconds) {
      return new Range(
          json.path("range").asInt(),
          json.path("relief_s").asDouble(seconds),
          json.has("relief_s"),
          StreamSupport.stream(json.path("busiest_to_mean_each_s").spliterator(), false)
              .map(JsonNode::asDouble)
              .toList(),
          json.path("partitions").asInt(),
          json.path("load").asLong());
    }
  }

  /**
   * The ranges of a run.
   *
   * @param json what {@code bench hot-range --output json} has printed
   * @throws IllegalArgumentException if it is no JSON object
   */
  public static List<Range> read(String json) {
    ObjectNode run = Json.parseObject(json);
    int seconds = run.path("seconds").asInt();
    return Json.objects(run, "ranges").map(range -> Range.of(range, seconds)).toList();
  }

  /** Busiest node by mean node in a second of each range; empty if none was hot for so long. */
  static Optional<DoubleSummaryStatistics> shares(List<Range> ranges, int second) {
    DoubleSummaryStatistics all =
        ranges.stream()
            .filter(range -> second < range.shares().size())
            .mapToDouble(range -> range.shares().get(second))
            .summaryStatistics();
    return all.getCount() == 0 ? Optional.empty() : Optional.of(all);
  }

  /** Watches how the nodes share the load while a range is hot. */
  public static final class Watch {

    private final int range;
    private final int nodes;
    private final List<Double> each = new ArrayList<>();
    private double relief;
    private double last;
    private long load;
    private int partitions = 1;

    /**
     * @param nodes of the cluster
     */
    public Watch(int range, int nodes) {
      this.range = range;
      this.nodes = nodes;
      this.last = nodes;
    }

    /**
     * Takes note of what the nodes do.
     *
     * @param seconds since the range became hot
     * @param written timelines that are written to, by the node that leads them; each gets as much
     * @param partitionCount all that there are
     * @param counted load of all partitions, as their leaders count it
     */
    public void look(
        double seconds, Map<String, Integer> written, int partitionCount, long counted) {
      int all = written.values().stream().mapToInt(Integer::intValue).sum();
      int busiest = written.values().stream().mapToInt(Integer::intValue).max().orElse(0);
      last = all == 0 ? nodes : (double) busiest * nodes / all;
      partitions = partitionCount;
      load = counted;
      if (seconds >= each.size() + 1) {
        each.add(last);
      }
      if (last > RELIEVED) {
        relief = seconds;
      }
    }

    /**
     * @param seconds how long the range was hot
     */
    public Range end(int seconds) {
      each.add(last);
      return new Range(range, relief, relief < seconds - 1, each, partitions, load);
    }
  }
}
