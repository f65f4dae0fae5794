package io.tideline.server.partition;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.replica.RaftGroup.FirstElection;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.ReplicaContext;
import io.tideline.server.replica.Successors;
import io.tideline.server.search.index.PartitionIndexes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Successors of a partition of this node, on the same nodes and with the same options.
 *
 * <p>Threading: as {@link Successors}.
 */
final class SuccessorsHere implements Successors {

  /** Opens a successor whose files are there. */
  interface Opening {
    /**
     * @param place of the successor among all, from 0
     * @param election how this node sees to it that the successor gets a leader; empty if it leaves
     *     that to others
     */
    void open(long partitionId, int place, Optional<FirstElection> election);
  }

  /**
   * After so long without a leader, though a majority is there, whoever had to see to one has
   * stopped. An election takes some tens of milliseconds, and much longer on a busy machine; a
   * second candidate would only delay it.
   */
  static final long STAND_IN_MILLIS = 1_000;

  private final long partitionId;
  private final String self;
  private final ReplicaContext context;
  private final PartitionIndexes indexes;
  private final YoungPartitions young;
  private final EngineResources resources;
  private final LongFunction<Path> path;
  private final Supplier<List<String>> holders;
  private final Supplier<List<String>> leaders;
  private final LongConsumer splitHere;
  private final LongFunction<CompletableFuture<Optional<Refusal>>> refusesSealed;
  private final Opening opening;

  /**
   * @param self this node's id
   * @param path where a successor's engine goes
   * @param holders asked for the ids of the nodes with a copy, in the order of the catalog
   * @param leaders asked for those of them that may lead
   * @param splitHere told of the partition when it was split
   * @param refusesSealed asked about the partition as {@link Successors#refusesSealed} is
   */
  SuccessorsHere(
      long partitionId,
      String self,
      ReplicaContext context,
      PartitionIndexes indexes,
      YoungPartitions young,
      EngineResources resources,
      LongFunction<Path> path,
      Supplier<List<String>> holders,
      Supplier<List<String>> leaders,
      LongConsumer splitHere,
      LongFunction<CompletableFuture<Optional<Refusal>>> refusesSealed,
      Opening opening) {
    this.partitionId = partitionId;
    this.self = self;
    this.context = context;
    this.indexes = indexes;
    this.young = young;
    this.resources = resources;
    this.path = path;
    this.holders = holders;
    this.leaders = leaders;
    this.splitHere = splitHere;
    this.refusesSealed = refusesSealed;
    this.opening = opening;
  }

  private static List<Long> ids(Command.Split split) {
    return LongStream.rangeClosed(0, split.splitPoints().size())
        .mapToObj(i -> split.firstPartitionId() + i)
        .toList();
  }

  @Override
  public void make(Engine engine, LogPosition position, byte[] members, Command.Split split)
      throws IOException {
    resources.pauseCompactions(YoungPartitions.HOLD_MILLIS_MAX);
    List<EnginePart> parts = new ArrayList<>();
    byte[] start = {};
    for (long id : ids(split)) {
      byte[] end =
          parts.size() < split.splitPoints().size()
              ? split.splitPoints().get(parts.size())
              : new byte[0];
      parts.add(new EnginePart(path.apply(id), KeyRange.between(start, end), position, members));
      start = end;
    }
    for (int i = 0; i < parts.size(); i++) {
      engine.split(List.of(parts.get(i)), RecordTables.COPIED);
      Failpoint.SPLIT_PART_MADE.pass();
      indexes.passOn(split.firstPartitionId() + i, parts.get(i));
    }
    Failpoint.SPLIT_PARTS_MADE.pass();
    // Last: a group that the log knows has its files.
    for (long id : ids(split)) {
      context.groups().begin(id, position.term());
      Failpoint.SPLIT_GROUP_BEGUN.pass();
    }
  }

  @Override
  public void open(Command.Split split, Optional<String> leader) {
    ids(split).forEach(young::expect);
    context.changes().split(partitionId, ids(split));
    splitHere.accept(partitionId);
    for (long id : ids(split)) {
      int place = Math.toIntExact(id - split.firstPartitionId());
      context.answers().execute(() -> opening.open(id, place, election(leader, place)));
    }
  }

  @Override
  public CompletableFuture<Optional<Refusal>> refusesSealed() {
    return refusesSealed.apply(partitionId);
  }

  /**
   * The node that has led so far has the successors elected, each on the node that the catalog
   * names. The next node by id stands in for it.
   */
  private Optional<FirstElection> election(Optional<String> leader, int place) {
    List<String> wanted = leaders.get();
    List<String> nodes = holders.get().stream().sorted().toList();
    int leads = leader.map(nodes::indexOf).orElse(-1);
    if (leads < 0) {
      return Optional.empty();
    }
    if (nodes.get(leads).equals(self)) {
      // If the catalog's first choice does not lead, there is a reason: this node stands for it.
      int choice = place % wanted.size();
      return Optional.of(new FirstElection(choice == 0 ? self : wanted.get(choice), 0));
    }
    return nodes.get((leads + 1) % nodes.size()).equals(self)
        ? Optional.of(new FirstElection(self, STAND_IN_MILLIS))
        : Optional.empty();
  }
}
