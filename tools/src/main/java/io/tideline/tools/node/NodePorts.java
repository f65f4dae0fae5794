package io.tideline.tools.node;

import io.tideline.server.node.PortBlock;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The ports of one node on this machine.
 *
 * @param grpc for clients
 * @param raft for the other nodes
 * @param http for metrics and health
 */
public record NodePorts(int grpc, int raft, int http) {

  private static final int USUAL_GRPC = 7420;

  /** Between the usual ports of two nodes of one machine. */
  private static final int STEP = 10;

  /** A process that has chosen the usual ports listens here, for its nodes only do so later. */
  private static final int USUAL_CLAIM = USUAL_GRPC + STEP - 1;

  // Below the range of outgoing connections, which begins at 32768 at the lowest.
  private static final int FREE_FROM = 20_000;
  private static final int FREE_TO = 32_000;

  /** Claimed when it is first used. */
  private static final class Own {
    static final PortBlock BLOCK = PortBlock.claim(FREE_FROM, FREE_TO);
  }

  /** Kept until this process ends. */
  private static final AtomicReference<ServerSocket> USUAL_CLAIMED = new AtomicReference<>();

  /**
   * Ports that are free now, and that neither other commands nor outgoing connections get: a node
   * that is down for a while finds them free again.
   */
  public static List<NodePorts> free(int nodes) {
    PortBlock block = Own.BLOCK;
    return Stream.generate(() -> new NodePorts(block.take(), block.take(), block.take()))
        .limit(nodes)
        .toList();
  }

  /**
   * Ports for nodes that keep their data: those noted in a file; if there is none, {@link
   * #usualOrFree}, which are noted.
   *
   * @throws IOException if the file is for another number of nodes, or unreadable
   * @throws ToolException if a noted one is in use: who answers there would pass for the node
   */
  static List<NodePorts> kept(Path file, int nodes) throws IOException {
    if (Files.exists(file)) {
      List<NodePorts> noted = new ArrayList<>();
      for (String line : Files.readAllLines(file)) {
        int[] three = Arrays.stream(line.strip().split(" ")).mapToInt(Integer::parseInt).toArray();
        noted.add(new NodePorts(three[0], three[1], three[2]));
      }
      if (noted.size() != nodes) {
        throw new IOException(file + " is of " + noted.size() + " nodes, not of " + nodes);
      }
      noted.forEach(one -> one.requireFree(file));
      if (noted.getFirst().grpc() == USUAL_GRPC) {
        var _ = claimUsual(); // If another command has them, the nodes say so when they start.
      }
      return noted;
    }
    List<NodePorts> ports = usualOrFree(nodes);
    Files.createDirectories(file.toAbsolutePath().getParent());
    Files.writeString(
        file,
        ports.stream()
            .map(p -> p.grpc() + " " + p.raft() + " " + p.http() + "\n")
            .collect(Collectors.joining()));
    return ports;
  }

  /**
   * The usual ones (7420, 7430, …) if all are free and no other command has chosen them, else
   * {@link #free} ones.
   */
  public static List<NodePorts> usualOrFree(int nodes) {
    List<NodePorts> usual =
        IntStream.range(0, nodes)
            .map(NodePorts::usualGrpc)
            .mapToObj(first -> new NodePorts(first, first + 1, first + 2))
            .toList();
    return claimUsual() && usual.stream().allMatch(NodePorts::areFree) ? usual : free(nodes);
  }

  static int usualGrpc(int node) {
    return USUAL_GRPC + node * STEP;
  }

  private static boolean claimUsual() {
    Optional<ServerSocket> claim = PortBlock.listen(USUAL_CLAIM);
    claim.ifPresent(USUAL_CLAIMED::set);
    return claim.isPresent();
  }

  private void requireFree(Path file) {
    if (!areFree()) {
      throw new ToolException(
          ExitCode.CONFIG,
          "one of the ports %d, %d and %d is in use, which %s keeps for a node"
              .formatted(grpc, raft, http, file),
          LeftNodes.ofDemo(grpc)
              .orElse("Do these nodes run already? Else name another directory with --data."));
    }
  }

  private boolean areFree() {
    return IntStream.of(grpc, raft, http).allMatch(PortBlock::isFree);
  }
}
