package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.ClusterVersion;
import io.tideline.server.cluster.Member;
import io.tideline.server.node.NodeIdentity.NodeDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDirectoryTest {

  private static final String CLUSTER = "6f1c2a30-5b7e-4a83-9d3c-0c1d7c1f6a55";
  private static final String OTHER_CLUSTER = "00000000-5b7e-4a83-9d3c-0c1d7c1f6a55";
  private static final NodeIdentity IDENTITY =
      new NodeIdentity(
          CLUSTER,
          "node-1",
          "0b6a1f6e-86a5-4a1b-9c55-7f6f0b1d2c3e",
          List.of(at("node-1", "a", 1), at("node-2", "[::1]", 2)),
          List.of(at("node-2", "b", 3)),
          List.of(),
          1,
          List.of(),
          List.of(),
          ClusterVersion.V0_2);

  @TempDir private Path directory;

  @Test
  void absentDirectoryBecomesTheNodesAndStaysIt() throws Exception {
    Path data = directory.resolve("a/b");
    try (DataDirectory opened = open(data, "node-1", Optional.empty())) {
      assertThat(opened.isNew()).isTrue();
      assertThat(opened.identity()).isEqualTo(IDENTITY);
    }
    try (DataDirectory opened = open(data, "node-1", Optional.of(CLUSTER))) {
      assertThat(opened.isNew()).isFalse();
      assertThat(opened.identity()).isEqualTo(IDENTITY);
    }
  }

  @Test
  void otherUsersAreKeptOutOfNewAndOfExistingDirectories() throws Exception {
    Path data = directory.resolve("data");
    Path disk = directory.resolve("hdd");
    Path linked = Files.createDirectory(directory.resolve("log-disk"));
    openToAll(linked);
    Files.createSymbolicLink(Files.createDirectory(data).resolve("log"), linked);
    for (int start = 0; start < 2; start++) {
      try (DataDirectory _ =
          DataDirectory.open(
              new RealFileSystem(),
              data,
              "node-1",
              Optional.empty(),
              List.of(disk),
              () -> IDENTITY)) {
        assertThat(List.of(mode(data), mode(disk), mode(linked))).containsOnly("rwx------");
        assertThat(mode(data.resolve(IdentityFile.NAME))).isEqualTo("rw-------");
      }
      openToAll(data); // As earlier releases left them.
      openToAll(disk);
      openToAll(linked);
    }
  }

  @Test
  void aDirectoryThatIsNoNodesKeepsItsMode() throws Exception {
    Files.createFile(directory.resolve("index.html"));
    openToAll(directory);

    assertThatThrownBy(() -> open(directory, "node-1", Optional.empty()))
        .hasMessageContaining("is not empty");

    assertThat(mode(directory)).isEqualTo("rwxr-xr-x");
  }

  private static void openToAll(Path path) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  /** Without it an upgraded node with certificates could not reach members that are still open. */
  @Test
  void theNoteOfAnOpenMemberKeepsItsName() {
    assertThat(Closing.FILE).isEqualTo("WAS_OPEN");
  }

  @Test
  void identityFileIsGolden() {
    assertThat(new String(IDENTITY.encode(), StandardCharsets.UTF_8))
        .isEqualTo(
            """
            tideline-data 1
            cluster 6f1c2a30-5b7e-4a83-9d3c-0c1d7c1f6a55
            node node-1
            data 0b6a1f6e-86a5-4a1b-9c55-7f6f0b1d2c3e
            members node-1=a:1/a:2,node-2=[::1]:2/[::1]:3
            moved node-2=b:3/b:4
            crc32c 01659de5
            """);
  }

  @Test
  void identityFileWithAllOptionalLinesIsGolden() throws Exception {
    NodeIdentity identity =
        IDENTITY
            .withNodes(List.of(at("node-3", "c", 5)))
            .withIncarnation(2)
            .withDisks(
                List.of(new NodeDisk("d1", "/mnt/one", true), new NodeDisk("d2", "/two", false)),
                List.of(new NodeDisk("d3", "/mnt/three", true)));
    String golden =
        """
        tideline-data 1
        cluster 6f1c2a30-5b7e-4a83-9d3c-0c1d7c1f6a55
        node node-1
        data 0b6a1f6e-86a5-4a1b-9c55-7f6f0b1d2c3e
        members node-1=a:1/a:2,node-2=[::1]:2/[::1]:3
        moved node-2=b:3/b:4
        nodes node-3=c:5/c:6
        incarnation 2
        disks d1=mounted:/mnt/one,d2=/two
        lost d3=mounted:/mnt/three
        crc32c 0da03321
        """;
    assertThat(new String(identity.encode(), StandardCharsets.UTF_8)).isEqualTo(golden);
    assertThat(NodeIdentity.decode(golden.getBytes(StandardCharsets.UTF_8))).isEqualTo(identity);
  }

  @Test
  void everyFlippedBitOfTheIdentityIsRefused() throws Exception {
    byte[] bytes = IDENTITY.encode();
    for (int bit = 0; bit < bytes.length * 8; bit++) {
      byte[] damaged = bytes.clone();
      damaged[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThatThrownBy(() -> NodeIdentity.decode(damaged))
          .as("bit %d", bit)
          .isInstanceOf(NodeIdentity.IdentityException.class);
    }
  }

  @Test
  void everyTruncationOfTheIdentityIsRefused() {
    byte[] bytes = IDENTITY.encode();
    for (int length = 0; length < bytes.length; length++) {
      byte[] cut = java.util.Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> NodeIdentity.decode(cut))
          .as("length %d", length)
          .isInstanceOf(NodeIdentity.IdentityException.class);
    }
  }

  @Test
  void directoryOfAnotherClusterOrNodeIsRefused() throws Exception {
    open(directory.resolve("d"), "node-1", Optional.empty()).close();
    assertThatThrownBy(() -> open(directory.resolve("d"), "node-1", Optional.of(OTHER_CLUSTER)))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("belongs to cluster " + CLUSTER)
        .hasMessageContaining(OTHER_CLUSTER)
        .hasMessageContaining("node.data_directory");
    assertThatThrownBy(() -> open(directory.resolve("d"), "node-2", Optional.empty()))
        .hasMessageContaining("belongs to node node-1")
        .hasMessageContaining("node.id is node-2");
    // A refusal gives the lock back.
    open(directory.resolve("d"), "node-1", Optional.empty()).close();
  }

  @Test
  void dataOfAnotherFormatIsRefused() throws Exception {
    Files.writeString(directory.resolve("IDENTITY"), "tideline-data 99\nwhatever\n");
    assertThatThrownBy(() -> open(directory, "node-1", Optional.empty()))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("format version 99")
        .hasMessageContaining("start the program that wrote it, or set node.data_directory");
  }

  @Test
  void directoryOfVersion01IsRefusedWithTheWayOver() throws Exception {
    Files.writeString(directory.resolve("IDENTITY"), "tideline-identity 1\nnode node-1\n");
    assertThatThrownBy(() -> open(directory, "node-1", Optional.empty()))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("was written by Tideline 0.1")
        .hasMessageContaining("tideline store copy STORE --from");
  }

  @Test
  void foreignIdentityFileIsRefused() throws Exception {
    Files.writeString(directory.resolve("IDENTITY"), "PGDATA\n");
    assertThatThrownBy(() -> open(directory, "node-1", Optional.empty()))
        .hasMessageContaining("not an identity file of this Tideline");
    Files.write(directory.resolve("IDENTITY"), new byte[2 << 20]);
    assertThatThrownBy(() -> open(directory, "node-1", Optional.empty()))
        .hasMessageContaining("2097152 bytes");
  }

  @Test
  void directoryWithOtherFilesIsRefusedAndLeftAlone() throws Exception {
    Files.writeString(directory.resolve("photo.jpg"), "x");
    assertThatThrownBy(() -> open(directory, "node-1", Optional.empty()))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("photo.jpg")
        .hasMessageContaining("no IDENTITY");
    assertThat(directory.resolve("IDENTITY")).doesNotExist();
  }

  @Test
  void lockedDirectoryAndFileInItsPlaceAreRefused() throws Exception {
    try (DataDirectory held = open(directory.resolve("d"), "node-1", Optional.empty())) {
      assertThat(held.path()).isDirectory();
      assertThatThrownBy(() -> open(directory.resolve("d"), "node-1", Optional.empty()))
          .isInstanceOf(StartException.class)
          .hasMessageContaining("in use");
    }
    Path file = Files.writeString(directory.resolve("file"), "x");
    assertThatThrownBy(() -> open(file, "node-1", Optional.empty()))
        .hasMessageContaining("is a file");
  }

  @Test
  void unfinishedIdentityIsWrittenAnew() throws Exception {
    Files.writeString(directory.resolve("IDENTITY.new"), "tideline-iden");
    try (DataDirectory opened = open(directory, "node-1", Optional.empty())) {
      assertThat(opened.isNew()).isTrue();
    }
  }

  @Test
  void whereAMemberSaysThatItIsHoldsUntilTheConfigurationSaysOtherwise() throws Exception {
    Member first = at("node-1", "a", 1);
    Member second = at("node-2", "old", 1);
    try (DataDirectory data = open(directory, "node-1", Optional.empty())) {
      data.configured(List.of(first, second));
      data.moved(at("node-2", "told", 1));
    }
    try (DataDirectory data = open(directory, "node-1", Optional.empty())) {
      data.configured(List.of(first, second));
      assertThat(data.identity().present(second).raftAddress()).isEqualTo("told:1");
    }
    Member newer = at("node-2", "newer", 1);
    try (DataDirectory data = open(directory, "node-1", Optional.empty())) {
      data.configured(List.of(first, newer));
      assertThat(data.identity().present(newer).raftAddress()).isEqualTo("newer:1");
    }
  }

  private static Member at(String nodeId, String host, int port) {
    return new Member(nodeId, host + ":" + port, host + ":" + (port + 1));
  }

  private static DataDirectory open(Path path, String nodeId, Optional<String> clusterId)
      throws StartException, InterruptedException {
    return DataDirectory.open(
        new RealFileSystem(), path, nodeId, clusterId, List.of(), () -> IDENTITY);
  }
}
