package io.tideline.tools.backup;

import io.tideline.server.backup.storage.TargetName;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Path;

/** Targets that are typed here but opened by a node, which may run on another machine. */
final class NodeTargets {

  private NodeTargets() {}

  static boolean isFolder(String target) {
    return !TargetName.isUrl(target);
  }

  /**
   * The target as the node must get it. A relative folder is relative to this command's working
   * directory, which means something only if the node runs on this machine.
   *
   * @param option names the target in messages
   * @param endpoint the node, as HOST:PORT
   */
  static String resolve(String option, String target, String endpoint) {
    if (target.isBlank()) {
      throw new ToolException(
          ExitCode.USAGE,
          option + " is empty",
          "Name a folder or s3://BUCKET/PREFIX, or leave it out for the node's backup.target.");
    }
    if (!isFolder(target) || Path.of(target).isAbsolute()) {
      return target;
    }
    if (target.startsWith("~")) {
      throw new ToolException(
          ExitCode.USAGE,
          option + " is '" + target + "', and the shell has not replaced its ~",
          "Give an absolute path.");
    }
    if (!isThisMachine(endpoint)) {
      throw new ToolException(
          ExitCode.USAGE,
          "%s is the relative path '%s', but the folder is on the node at %s, another machine"
              .formatted(option, target, endpoint),
          "Give an absolute path on that machine, or s3://BUCKET/PREFIX.");
    }
    return Path.of(target).toAbsolutePath().normalize().toString();
  }

  private static boolean isThisMachine(String endpoint) {
    String host = endpoint.strip().replaceFirst(":[0-9]+$", "");
    try {
      for (InetAddress address : InetAddress.getAllByName(host)) {
        if (!address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) == null) {
          return false;
        }
      }
      return true;
    } catch (UnknownHostException | SocketException cannotTell) {
      return false;
    }
  }
}
