package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Database;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The parts of {@code messenger.sql} whose names begin with "feed". */
record PostgresFeed(Database database) implements FeedSystem {
  @Override
  public String name() {
    return PostgresServer.NAME;
  }

  @Override
  public void load(FollowGraph graph, int fanOutMax, Callers loaders) {
    database.execute("feed_schema");
    for (List<Integer> authors :
        IntStream.range(0, graph.authors())
            .boxed()
            .gather(Gatherers.windowFixed(Conversations.BATCH))
            .toList()) {
      IntStream.Builder followed = IntStream.builder();
      IntStream.Builder followers = IntStream.builder();
      for (int author : authors) {
        followed.add(author);
        followers.add(author);
        graph
            .followers(author)
            .forEach(
                user -> {
                  followed.add(author);
                  followers.add(user);
                });
      }
      database.execute(
          "feed_follow", followed.build().toArray(), followers.build().toArray(), fanOutMax);
    }
    database.execute("feed_vacuum");
  }

  @Override
  public void post(int author, String text) {
    database.execute("feed_post", author, text);
  }

  @Override
  public List<String> home(int user) {
    return database.query("feed_home", row -> row.getString(1), user, user);
  }

  /** A post delivers in its own transaction. */
  @Override
  public void settle() {}
}
