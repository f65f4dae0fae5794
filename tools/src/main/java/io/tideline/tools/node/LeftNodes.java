package io.tideline.tools.node;

import java.util.List;
import java.util.Optional;

/** Finds the node that the demo has left running. Any other may be in earnest use. */
final class LeftNodes {

  private LeftNodes() {}

  /** What to do about the one that was given this gRPC port, for people; empty if there is none. */
  static Optional<String> ofDemo(int grpcPort) {
    return ProcessHandle.allProcesses()
        .filter(process -> !process.equals(ProcessHandle.current()))
        .flatMap(process -> advice(process, grpcPort).stream())
        .findFirst();
  }

  private static Optional<String> advice(ProcessHandle process, int grpcPort) {
    List<String> arguments = process.info().arguments().map(List::of).orElse(List.of());
    int data = arguments.indexOf("--data") + 1;
    if (!arguments.containsAll(List.of(ServerCommand.ONLY_OPTIONS, "grpc.port=" + grpcPort))
        || data == 0
        || data == arguments.size()) {
      return Optional.empty();
    }
    return Optional.of(
        "The node of 'tideline demo' runs on port %d, with its data in %s. Use it, or stop it: kill %d"
            .formatted(grpcPort, arguments.get(data), process.pid()));
  }
}
