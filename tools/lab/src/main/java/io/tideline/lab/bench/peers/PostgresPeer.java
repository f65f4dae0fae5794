package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.Resources;
import java.io.IOException;

/** A primary with standbys. A commit waits until one of them has synced it too. */
record PostgresPeer(PostgresPrograms programs, String version, int connections) implements Peer {

  /**
   * @param path directories, as the variable PATH has them
   */
  static PostgresPeer find(String path, int connections)
      throws IOException, InterruptedException, NotInstalledException {
    PostgresPrograms programs =
        PostgresPrograms.find(path)
            .orElseThrow(
                () ->
                    new NotInstalledException(
                        "there is no postgres on the PATH or in /usr/lib/postgresql; "
                            + PostgresPrograms.INSTALL));
    return new PostgresPeer(programs, programs.version(), connections);
  }

  @Override
  public Started start(Site site, Rows rows, Shape shape) throws IOException, InterruptedException {
    PostgresCluster cluster = new PostgresCluster(programs, site.directory(), site.nodes() - 1);
    site.closeLater(cluster);
    cluster.start("");
    Database database = cluster.connect(Resources.text("peers/timelines.sql"), connections);
    return new Started(new PostgresContender(database, rows, shape), cluster::sample);
  }
}
