package io.tideline.server.node;

import static java.util.stream.Collectors.joining;

import io.tideline.manager.ClusterVersion;
import io.tideline.server.cluster.Member;
import io.tideline.server.replica.GroupMembers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Whose data a directory holds: the content of the file {@code IDENTITY} in it.
 *
 * <h2>Layout</h2>
 *
 * Lines of UTF-8 text, so that an operator can read it:
 *
 * <pre>
 *   tideline-data 1
 *   cluster 6f1c2a30-5b7e-4a83-9d3c-0c1d7c1f6a55
 *   node node-1
 *   data 0b6a1f6e-86a5-4a1b-9c55-7f6f0b1d2c3e
 *   members node-1=10.0.0.1:7421/10.0.0.1:7420,node-2=10.0.0.2:7421/10.0.0.2:7420
 *   moved node-2=10.0.0.9:7421/10.0.0.9:7420
 *   nodes node-1=10.0.0.1:7421/10.0.0.1:7420,node-4=10.0.0.4:7421/10.0.0.4:7420
 *   incarnation 2
 *   disks 3c1e7b0a-2f5d-4f6b-8a53-90d1c7a4e210=mounted:/mnt/disk1
 *   lost 7d0b52f4-9c1e-4e0a-a6a4-2f3b6c8d9e01=mounted:/mnt/disk2
 *   crc32c 89abcdef
 * </pre>
 *
 * The number of the first line is the version of all formats in the directory: 1 under cluster
 * version 0.2, and one more for each later one. A program refuses a higher number before it changes
 * anything. The last line is the CRC32C, in hex, of all bytes before it. A member is written with
 * its Raft address and its gRPC address; a node on its own has none. The line {@code nodes} is
 * there once a node has joined the cluster or left it, {@code incarnation} unless it is 1, {@code
 * disks} if there are some beside the data directory, and {@code lost} if some were given up. On
 * such a disk {@code disks} names that one alone.
 *
 * @param clusterId UUID of the cluster
 * @param nodeId name of the node, also in its replication groups
 * @param dataId UUID of this data, the same in all its {@link DataParts}: a node that begins anew,
 *     under whatever name, has another
 * @param members the nodes of the cluster as they were configured at the last start
 * @param moved members that have said since that they are elsewhere, and where
 * @param nodes all nodes of the cluster once one has joined or left; before, none
 * @param incarnation which member of the catalog's group the node is, from 1
 * @param disks with more partitions
 * @param lostDisks those that were given up with partitions on them; one may return
 * @param version the cluster's active version, as far as this node has applied the catalog
 */
record NodeIdentity(
    String clusterId,
    String nodeId,
    String dataId,
    List<Member> members,
    List<Member> moved,
    List<Member> nodes,
    int incarnation,
    List<NodeDisk> disks,
    List<NodeDisk> lostDisks,
    ClusterVersion version) {

  /**
   * A disk beside the data directory.
   *
   * @param id UUID of it
   * @param path where it was at the last start
   * @param isMounted whether a file system began there, as opposed to a directory of a larger one
   */
  record NodeDisk(String id, String path, boolean isMounted) {}

  /** The number of the first line under cluster version 0.2. */
  private static final int FIRST_FORMAT = 1;

  private static final int NEWEST_FORMAT = FIRST_FORMAT + ClusterVersion.NEWEST.number();

  private static final String MAGIC = "tideline-data";
  private static final String MAGIC_OF_0_1 = "tideline-identity";
  private static final String CHECKSUM = "crc32c";
  private static final String MOUNTED = "mounted:";
  private static final String ADVICE =
      "start the program that wrote it, or set node.data_directory to an empty directory";

  NodeIdentity {
    members = List.copyOf(members);
    moved = List.copyOf(moved);
    nodes = List.copyOf(nodes);
    disks = List.copyOf(disks);
    lostDisks = List.copyOf(lostDisks);
  }

  NodeIdentity withData(String newDataId) {
    return new NodeIdentity(
        clusterId,
        nodeId,
        newDataId,
        members,
        moved,
        nodes,
        incarnation,
        disks,
        lostDisks,
        version);
  }

  NodeIdentity withMembers(List<Member> configured, List<Member> elsewhere) {
    return new NodeIdentity(
        clusterId,
        nodeId,
        dataId,
        configured,
        elsewhere,
        nodes,
        incarnation,
        disks,
        lostDisks,
        version);
  }

  /** A node that begins, in a cluster that has the nodes it was configured with. */
  static NodeIdentity first(String clusterId, String nodeId, String dataId, List<Member> members) {
    return new NodeIdentity(
        clusterId,
        nodeId,
        dataId,
        members,
        List.of(),
        List.of(),
        GroupMembers.FIRST_INCARNATION,
        List.of(),
        List.of(),
        ClusterVersion.V0_2);
  }

  NodeIdentity withIncarnation(int entered) {
    return new NodeIdentity(
        clusterId, nodeId, dataId, members, moved, nodes, entered, disks, lostDisks, version);
  }

  NodeIdentity withNodes(List<Member> all) {
    return new NodeIdentity(
        clusterId, nodeId, dataId, members, moved, all, incarnation, disks, lostDisks, version);
  }

  NodeIdentity withDisks(List<NodeDisk> present, List<NodeDisk> lost) {
    return new NodeIdentity(
        clusterId, nodeId, dataId, members, moved, nodes, incarnation, present, lost, version);
  }

  NodeIdentity withVersion(ClusterVersion active) {
    return new NodeIdentity(
        clusterId, nodeId, dataId, members, moved, nodes, incarnation, disks, lostDisks, active);
  }

  /** Where a member is: as it said itself, unless the configuration was changed since. */
  Member present(Member known) {
    boolean isChanged = members.stream().anyMatch(m -> m.equals(known) && !m.isWhere(known));
    return isChanged ? known : moved.stream().filter(known::equals).findFirst().orElse(known);
  }

  /** All nodes of the cluster, each where it is as far as is known. */
  List<Member> all() {
    return (nodes.isEmpty() ? members : nodes)
        .stream()
            .map(node -> members.stream().filter(node::equals).findFirst().orElse(node))
            .map(this::present)
            .toList();
  }

  byte[] encode() {
    String body =
        """
        %s %d
        cluster %s
        node %s
        data %s
        members %s
        moved %s
        %s%s%s%s"""
            .formatted(
                MAGIC,
                FIRST_FORMAT + version.number(),
                clusterId,
                nodeId,
                dataId,
                text(members),
                text(moved),
                nodes.isEmpty() ? "" : "nodes " + text(nodes) + "\n",
                incarnation == GroupMembers.FIRST_INCARNATION
                    ? ""
                    : "incarnation " + incarnation + "\n",
                disks.isEmpty() ? "" : "disks " + diskText(disks) + "\n",
                lostDisks.isEmpty() ? "" : "lost " + diskText(lostDisks) + "\n");
    return (body + "%s %08x\n".formatted(CHECKSUM, crc(body))).getBytes(StandardCharsets.UTF_8);
  }

  private static String diskText(List<NodeDisk> disks) {
    return disks.stream()
        .map(disk -> disk.id() + "=" + (disk.isMounted() ? MOUNTED : "") + disk.path())
        .collect(joining(","));
  }

  private static List<NodeDisk> disks(String text) throws IdentityException {
    List<NodeDisk> disks = new ArrayList<>();
    for (String disk : text.isEmpty() ? new String[0] : text.split(",")) {
      int equals = disk.indexOf('=');
      if (equals < 1) {
        throw new IdentityException("has \"" + disk + "\" in place of a disk");
      }
      String place = disk.substring(equals + 1);
      boolean isMounted = place.startsWith(MOUNTED);
      disks.add(
          new NodeDisk(
              disk.substring(0, equals),
              isMounted ? place.substring(MOUNTED.length()) : place,
              isMounted));
    }
    return disks;
  }

  private static String text(List<Member> members) {
    return members.stream()
        .map(m -> m.nodeId() + "=" + m.raftAddress() + "/" + m.grpcAddress())
        .collect(joining(","));
  }

  private static List<Member> members(String text) throws IdentityException {
    List<Member> members = new ArrayList<>();
    for (String member : text.isEmpty() ? new String[0] : text.split(",")) {
      String[] parts = member.split("[=/]");
      if (parts.length != 3) {
        throw new IdentityException("has \"" + member + "\" in place of a member");
      }
      members.add(new Member(parts[0], parts[1], parts[2]));
    }
    return members;
  }

  /**
   * Reads what {@link #encode} wrote.
   *
   * @throws IdentityException saying whether it is not ours, of another version, cut short or
   *     damaged
   */
  static NodeIdentity decode(byte[] bytes) throws IdentityException {
    String text = new String(bytes, StandardCharsets.UTF_8);
    List<String> lines = new ArrayList<>(text.lines().toList());
    if (text.startsWith(MAGIC_OF_0_1 + " ")) {
      throw new IdentityException(
          "was written by Tideline 0.1, whose data this program cannot open. Start 0.1 on this"
              + " directory and this program on an empty one, with other ports. Then run"
              + " `tideline store copy STORE --from OLD_HOST:PORT --endpoint NEW_HOST:PORT` for"
              + " each store; see docs/operating/upgrades.md");
    }
    if (lines.isEmpty() || !lines.getFirst().startsWith(MAGIC + " ")) {
      throw new IdentityException("is not an identity file of this Tideline; " + ADVICE);
    }
    int version = version(lines.getFirst());
    if (version < FIRST_FORMAT || version > NEWEST_FORMAT) {
      throw new IdentityException(
          "has format version "
              + version
              + ", but this program reads up to "
              + NEWEST_FORMAT
              + "; "
              + ADVICE);
    }
    int checksumAt = text.lastIndexOf(CHECKSUM + " ");
    if (checksumAt < 0 || !text.endsWith("\n")) {
      throw new IdentityException("is cut short");
    }
    String body = text.substring(0, checksumAt);
    String expected = "%s %08x\n".formatted(CHECKSUM, crc(body));
    if (!text.substring(checksumAt).equals(expected)) {
      throw new IdentityException(
          "is damaged: its checksum is not "
              + expected.strip()
              + ". If it is the file in log/ or partitions/, copy that of the data directory over it."
              + " If it is that one, a node on its own can take the file of log/. A member can begin"
              + " in another, empty directory if every partition has a leader without it; keep the"
              + " old one, for partitions whose only copy is in it would be lost");
    }
    return new NodeIdentity(
        value(lines, "cluster"),
        value(lines, "node"),
        value(lines, "data"),
        members(optional(lines, "members")),
        members(optional(lines, "moved")),
        members(optional(lines, "nodes")),
        incarnation(optional(lines, "incarnation")),
        disks(optional(lines, "disks")),
        disks(optional(lines, "lost")),
        ClusterVersion.of(version - FIRST_FORMAT));
  }

  private static int incarnation(String text) throws IdentityException {
    try {
      return text.isEmpty() ? GroupMembers.FIRST_INCARNATION : Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new IdentityException("has \"" + text + "\" in place of an incarnation");
    }
  }

  private static int version(String firstLine) throws IdentityException {
    try {
      return Integer.parseInt(firstLine.substring(MAGIC.length() + 1));
    } catch (NumberFormatException e) {
      throw new IdentityException("has no format version in \"" + firstLine + "\"");
    }
  }

  private static String value(List<String> lines, String name) throws IdentityException {
    String value = optional(lines, name);
    if (value.isEmpty()) {
      throw new IdentityException("has no line \"" + name + "\"");
    }
    return value;
  }

  private static String optional(List<String> lines, String name) {
    for (String line : lines) {
      if (line.startsWith(name + " ")) {
        return line.substring(name.length() + 1);
      }
    }
    return "";
  }

  private static long crc(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return crc.getValue();
  }

  /** The bytes are not a usable identity; the message continues the file's name. */
  static final class IdentityException extends Exception {
    private static final long serialVersionUID = 1L;

    IdentityException(String message) {
      super(message);
    }
  }
}
