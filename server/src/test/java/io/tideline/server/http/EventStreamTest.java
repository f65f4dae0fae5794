package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.util.JsonFormat;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.server.http.Caller.Refusal;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.messenger.device.Chat;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tails as server-sent events. */
@Timeout(60)
final class EventStreamTest {

  @TempDir private static Path directory;
  private static TestNode node;
  private static Caller http;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory.resolve("data"));
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "b");
    http = new Caller(node);
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @Test
  void h3StreamsThatAreCutAndResumedBringEachIdOnce() throws Exception {
    long seed = Contract.seed();
    Random random = new Random(seed);
    List<String> names = List.of("c", "a", "b");
    int each = 40;
    Map<String, List<Long>> seen = new HashMap<>();
    String lastId = "";
    int written = 0;
    int cuts = 0;
    while (seen.values().stream().mapToInt(List::size).sum() < each * names.size()) {
      try (Events events = new Events(http, tail(http, names.stream(), "Last-Event-ID", lastId))) {
        // More is on its way than is read before the cut.
        for (int i = random.nextInt(1, 9); i > 0 && written < each * names.size(); i--) {
          node.append("im", names.get(written++ % names.size()), "line\nbreak");
        }
        Map<String, String> event;
        do {
          event = events.next();
        } while (!event.containsKey("id"));
        lastId = event.get("id");
        var result = Caller.parse(event.get("data"), TailResponse.newBuilder()).getEntries();
        seen.computeIfAbsent(
                result.getTimeline().getFields(0).getStringValue(), _ -> new ArrayList<>())
            .addAll(result.getEntriesList().stream().map(Entry::getSequenceId).toList());
        cuts++;
      }
    }
    assertThat(seen.values())
        .as("seed %d", seed)
        .allMatch(LongStream.rangeClosed(1, each).boxed().toList()::equals);
    assertThat(lastId).isEqualTo("40,40,40");
    assertThat(cuts).isGreaterThan(10);
  }

  @Test
  void idsTellWhatIsKnownOfEachTimeline() throws Exception {
    node.append("im", "second", "hello");
    try (Events events = new Events(http, tail(http, Stream.of("first", "second")))) {
      assertThat(events.next()).containsEntry("id", "-,1");
      assertThat(events.next())
          .containsOnlyKeys("data")
          .extractingByKey("data")
          .asString()
          .startsWith("{\"heartbeat\"");
    }
  }

  @Test
  void aDeviceResumesByItsPatchedPositionAndNeverByAnId() throws Exception {
    Chat chat = new Chat(node, "chat", 10);
    chat.join("team", "ana");
    SyncInboxRequest.Builder device = chat.device("ana").setPositionPatches(true);
    List<String> seen = new ArrayList<>();
    List<String> ids = new ArrayList<>();
    for (int stream = 0; stream < 2; stream++) {
      try (Events events = new Events(http, tailInbox(device))) {
        for (String text : List.of("a", "b")) {
          chat.send("team", text);
          SyncInboxResponse reply;
          do {
            Map<String, String> event = events.next();
            Stream.ofNullable(event.get("id")).forEach(ids::add);
            reply = Caller.parse(event.get("data"), SyncInboxResponse.newBuilder()).build();
            assertThat(reply.getPosition()).isEmpty();
            device.setPosition(patched(device.getPosition(), reply.getPositionPatch()));
          } while (!seen.addAll(Chat.describe(reply)));
        }
      }
    }

    assertThat(seen)
        .containsExactly(
            "team 1 MESSAGE a", "team 2 MESSAGE b", "team 3 MESSAGE a", "team 4 MESSAGE b");
    assertThat(ids).containsExactly("patches", "patches");
    assertThat(http.refused(400, tailInbox(device).header("Last-Event-ID", "patches")).message())
        .contains("Last-Event-ID", "position in the body");
    try (Events events =
        new Events(http, tailInbox(device.clearPositionPatches()).header("Last-Event-ID", "1"))) {
      assertThat(events.next()).containsOnlyKeys("data");
    }
  }

  @Test
  void aDeviceWithoutOptionsHearsOfATrim() throws Exception {
    Chat chat = new Chat(node, "trimmed", 10);
    chat.join("team", "ana");
    chat.send("team", "a");
    try (Events events = new Events(http, tailInbox(chat.device("ana")))) {
      assertThat(nextNews(events)).containsExactly("team 1 MESSAGE a");

      var _ =
          node.timelines()
              .trim(
                  TrimRequest.newBuilder()
                      .setStore("trimmed")
                      .setTimeline(TestNode.timeline("team"))
                      .setThroughSequenceId(1)
                      .build());

      assertThat(nextNews(events)).containsExactly("team 1 DELETED");
    }
  }

  private static List<String> nextNews(Events events) throws Exception {
    List<String> news;
    do {
      news =
          Chat.describe(
              Caller.parse(events.next().get("data"), SyncInboxResponse.newBuilder()).build());
    } while (news.isEmpty());
    return news;
  }

  /** The body is as long as with the position of 50,000 conversations. */
  private static HttpRequest.Builder tailInbox(SyncInboxRequest.Builder device) throws IOException {
    String body = " ".repeat(700_000) + JsonFormat.printer().print(device);
    return http.json("TailInbox", body, "Accept", "text/event-stream");
  }

  private static ByteString patched(ByteString previous, ByteString patch) throws IOException {
    ByteString next = ByteString.EMPTY;
    ByteString rest = previous;
    for (CodedInputStream steps = patch.newCodedInput(); !steps.isAtEnd(); ) {
      int keep = steps.readUInt32();
      int drop = steps.readUInt32();
      next = next.concat(rest.substring(0, keep)).concat(steps.readBytes());
      rest = rest.substring(keep + drop);
    }
    return next.concat(rest);
  }

  @Test
  void whatCannotBeginHasAStatusOfHttp() throws Exception {
    String unknown =
        "{\"store\":\"nowhere\",\"positions\":[{\"timeline\":" + Caller.timeline("a") + "}]}";
    assertThat(
            http.refused(404, http.json("Tail", unknown, "Accept", "text/event-stream")).reason())
        .isEqualTo("STORE_NOT_FOUND");
    for (String id : List.of("1", "1,x", "1,2,3")) {
      assertThat(
              http.refused(400, tail(http, Stream.of("a", "b"), "Last-Event-ID", id))
                  .detail()
                  .getField())
          .isEqualTo("Last-Event-ID");
    }
    assertThat(http.refused(400, tail(http, Stream.of("a", "b", "a"))).detail().getField())
        .isEqualTo("positions[2].timeline");
    assertThat(
            http.refused(400, tail(http, IntStream.rangeClosed(0, 100).mapToObj(i -> "t" + i)))
                .reason())
        .isEqualTo("TOO_MANY");
  }

  @Test
  void aDeadlineEndsTheStreamAndFreesTheTail(@TempDir Path data) throws Exception {
    try (TestNode own = TestNode.start(data);
        Caller caller = new Caller(own)) {
      own.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      caller.send(caller.json("ListStores", "{}"));
      try (Events events =
          new Events(caller, tail(caller, Stream.of("a"), "Connect-Timeout-Ms", "5000"))) {
        assertThat(events.error().reason()).isEqualTo("DEADLINE_EXCEEDED");
      }
      await().until(() -> Caller.metric(own, "tideline_tails") == 0);
      await().until(() -> Caller.metric(own, "tideline_http_calls_bytes") == 0);
    }
  }

  @Test
  void aNodeThatStopsSaysSo(@TempDir Path data) throws Exception {
    try (TestNode own = TestNode.start(data);
        Caller caller = new Caller(own)) {
      own.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      try (Events events = new Events(caller, tail(caller, Stream.of("a")))) {
        CompletableFuture<Void> stopped = CompletableFuture.runAsync(own.server()::stop);
        assertThat(events.error().reason()).isEqualTo("SHUTTING_DOWN");
        stopped.get();
      }
    }
  }

  private static HttpRequest.Builder tail(Caller caller, Stream<String> names, String... headers) {
    String positions =
        names.map(name -> "{\"timeline\":" + Caller.timeline(name) + "}").collect(joining(","));
    return caller
        .json("Tail", "{\"store\":\"im\",\"positions\":[" + positions + "]}", headers)
        .header("Accept", "text/event-stream");
  }

  private static final class Events implements AutoCloseable {
    private final InputStream body;
    private final BufferedReader lines;

    Events(Caller caller, HttpRequest.Builder request) throws Exception {
      HttpResponse<InputStream> response = caller.send(request, BodyHandlers.ofInputStream());
      assertThat(response.headers().firstValue("Content-Type")).hasValue("text/event-stream");
      assertThat(response.headers().firstValue("X-Accel-Buffering")).hasValue("no");
      body = response.body();
      lines = new BufferedReader(new InputStreamReader(body, UTF_8));
    }

    /** Its fields by name. */
    Map<String, String> next() throws IOException {
      Map<String, String> event = new HashMap<>();
      for (String line = lines.readLine(); !line.isEmpty(); line = lines.readLine()) {
        String[] field = line.split(": ", 2);
        event.put(field[0], field[1]);
      }
      return event;
    }

    /** Reads to the end, which must be an error. */
    Refusal error() throws IOException {
      Map<String, String> event;
      do {
        event = next();
      } while (!"error".equals(event.get("event")));
      assertThat(lines.readLine()).isNull();
      return Refusal.of(event.get("data"));
    }

    @Override
    public void close() throws IOException {
      body.close();
    }
  }
}
