package io.tideline.lab.bench.peers;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.tideline.lab.bench.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;

/** A replica set of {@code mongod}. */
record MongoPeer(Path program, String version) implements Peer {
  private static final String REPLICA_SET = "bench";

  private static final String INSTALL = "install MongoDB 8 (conda-forge: mongodb)";

  /**
   * @param path directories, as the variable PATH has them
   */
  static MongoPeer find(String path)
      throws IOException, InterruptedException, NotInstalledException {
    Path program = Peer.findProgram("mongod", path, INSTALL);
    String said = Shell.run(program.toString(), "--version").lines().findFirst().orElse("");
    return new MongoPeer(program, said.replace("db version v", ""));
  }

  @Override
  public Started start(Site site, Rows rows, Shape shape) throws IOException, InterruptedException {
    Entrant.Sampler servers = site.run((node, directory) -> command(directory, site.port(node)));
    initiate(site);
    // The first member is the primary, and tells the driver of the others.
    String address = "mongodb://" + host(site, 0) + "/?replicaSet=" + REPLICA_SET;
    return new Started(new MongoContender(address, rows), servers);
  }

  /** The cache is as large as PostgreSQL's. By default, each would take half of the memory. */
  private List<String> command(Path directory, int port) {
    return List.of(
        program.toString(),
        "--replSet=" + REPLICA_SET,
        "--bind_ip=127.0.0.1",
        "--port=" + port,
        "--nounixsocket",
        "--dbpath=" + directory,
        "--wiredTigerCacheSizeGB=2",
        // No call of a busy server is logged as slow.
        "--slowms=" + Turn.CALL_MAX.toMillis());
  }

  /** Only the first member may be elected, so a busy machine changes no primary. */
  private static void initiate(Site site) throws IOException, InterruptedException {
    List<Document> members =
        IntStream.range(0, site.nodes())
            .mapToObj(
                node ->
                    new Document("_id", node)
                        .append("host", host(site, node))
                        .append("priority", node == 0 ? 1 : 0))
            .toList();
    try (MongoClient first =
        MongoClients.create("mongodb://" + host(site, 0) + "/?directConnection=true")) {
      MongoDatabase admin = first.getDatabase("admin");
      admin.runCommand(
          new Document(
              "replSetInitiate", new Document("_id", REPLICA_SET).append("members", members)));
      site.await(
          "have a primary and its secondaries",
          () ->
              admin
                  .runCommand(new Document("replSetGetStatus", 1))
                  .getList("members", Document.class)
                  .stream()
                  .map(member -> member.getString("stateStr"))
                  .toList()
                  .equals(
                      IntStream.range(0, site.nodes())
                          .mapToObj(node -> node == 0 ? "PRIMARY" : "SECONDARY")
                          .toList()));
    }
  }

  private static String host(Site site, int node) {
    return "127.0.0.1:" + site.port(node);
  }
}
