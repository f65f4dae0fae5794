package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Database;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The messenger of {@code messenger.sql}. A send delivers in its own transaction. */
final class PostgresBackend implements Backend {
  private static final int LOAD_BATCH = 10_000;

  private record InboxRow(Line line, long position) {}

  private final Database database;
  private final AtomicLong keys = new AtomicLong();
  private final PostgresGateway gateway;

  /** Ends the names of the parts that read inboxes. */
  private volatile String inboxSuffix = "";

  /** Null until it is created. */
  private volatile @Nullable Population people;

  PostgresBackend(Database database, Database ofGateway) {
    this.gateway = new PostgresGateway(ofGateway, () -> "tails" + inboxSuffix);
    this.database = database;
  }

  @Override
  public void create(Population people, Callers callers) throws InterruptedException {
    this.people = people;
    database.execute("schema");
    IntStream.range(0, people.users())
        .boxed()
        .gather(Gatherers.windowFixed(LOAD_BATCH))
        .forEach(users -> loadMembers(users, people));
    database.execute("after-members");
  }

  private void loadMembers(List<Integer> users, Population people) {
    database.execute(
        "load-members",
        users.stream()
            .flatMapToInt(user -> Arrays.stream(people.conversationsOf(user)).map(_ -> user))
            .toArray(),
        users.stream().flatMapToInt(user -> Arrays.stream(people.conversationsOf(user))).toArray());
  }

  @Override
  public void loadByDay(Population people) {
    load(people);
    database.execute("inbox-by-day");
    database.execute("vacuum");
    inboxSuffix = "-today";
  }

  @Override
  public void expire(int day) {
    database.execute("drop-day", day);
  }

  @Override
  public void load(Population people) {
    people.history().stream().gather(Gatherers.windowFixed(LOAD_BATCH)).forEach(this::load);
    database.execute("after-messages");
    database.execute("vacuum");
  }

  private void load(List<Line> lines) {
    database.execute(
        "load-messages",
        lines.stream().mapToInt(Line::conversation).toArray(),
        lines.stream().mapToLong(Line::id).toArray(),
        lines.stream().mapToInt(Line::sender).toArray(),
        lines.stream().map(_ -> nextKey().toString()).toArray(String[]::new),
        lines.stream().map(Line::text).toArray(String[]::new));
  }

  /** Keys ascend, which is cheapest for their index. */
  private UUID nextKey() {
    return new UUID(0, keys.incrementAndGet());
  }

  @Override
  public long send(int conversation, int sender, String text) {
    long id = database.number("send", conversation, sender, text, nextKey());
    gateway.wake(Objects.requireNonNull(people).members(conversation));
    return id;
  }

  @Override
  public Runnable tail(int user, Follower follower) {
    return gateway.connect(user, database.number("position", user), follower);
  }

  @Override
  public Position endOfInbox(int user) {
    return at(user, database.number("position", user));
  }

  private Position at(int user, long position) {
    return limit -> {
      String part = (limit == PAGE ? "pull" : "sync") + inboxSuffix;
      List<InboxRow> rows =
          database.query(part, row -> new InboxRow(line(row), row.getLong(6)), user, position);
      return new Pulled(
          rows.stream().map(InboxRow::line).toList(),
          at(user, rows.isEmpty() ? position : rows.getLast().position()),
          rows.size() == limit);
    };
  }

  @Override
  public long markRead(int conversation, int user, long id) {
    return database.number("mark-read", id, conversation, user);
  }

  @Override
  public List<Line> history(int user, int conversation) {
    return database.query("history", PostgresBackend::line, conversation, conversation, user);
  }

  @Override
  public List<Listed> list(int user) {
    return database.query(
        "list",
        row ->
            new Listed(
                line(row),
                row.getObject(5, OffsetDateTime.class).toInstant(),
                row.getLong(6),
                row.getInt(7)),
        user);
  }

  @Override
  public List<Line> search(int user, String word) {
    return database.query("search", PostgresBackend::line, user, word);
  }

  static Line line(ResultSet row) throws SQLException {
    return new Line(row.getInt(1), row.getLong(2), row.getInt(3), row.getString(4));
  }

  @Override
  public void settle() {
    database.execute("settle");
  }
}
