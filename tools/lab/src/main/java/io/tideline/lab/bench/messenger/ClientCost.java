package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.WrongAnswerException.expect;

import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.lab.bench.ThreadTimes;
import io.tideline.lab.bench.messenger.ClientPath.Call;
import io.tideline.lab.bench.messenger.ClientPath.Item;
import io.tideline.lab.bench.messenger.ClientProcess.NotInstalledException;
import io.tideline.lab.bench.peers.Callers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The mix's calls through each {@link ClientPath}. Writes go to pairs. Reads are of other users,
 * who are all in the same groups, so their answers never change.
 */
final class ClientCost {
  /** The system property in which the launcher names the checkout. */
  static final String CHECKOUT = "tideline.home";

  /** A busy turn writes to each once, and makes as many reads. */
  private static final int PAIRS = 1_000;

  private static final int READERS = 64;

  /** As many as a user of the mix has conversations. */
  private static final int GROUPS = 15;

  private static final int GROUP_HISTORY = 20;

  /** A lone caller makes so many times fewer calls, and so do callers of whole pages. */
  private static final int FEWER = 10;

  private static final String TEXT = "See you at the station at half past six, then ";

  /** The last message of each group has it. */
  private static final String WORD = "tomorrow";

  private static final String NEWEST = TEXT + WORD;

  private record Asked(Item item, List<String> sortedAnswer) {}

  private interface Opener {
    ClientPath open() throws NotInstalledException;
  }

  private final CostStage stage;
  private final CostRounds rounds;
  private final List<String> readers = CostStage.names("reader", READERS);
  private final List<String> groups = CostStage.names("circle", GROUPS);

  /** Of each reader, before the newest message. */
  private final List<String> positions = new ArrayList<>();

  /** Of each pair. */
  private final long[] lastIds;

  private final Map<Call, List<String>> answers = new HashMap<>();

  ClientCost(CostStage stage, CostRounds rounds) {
    this.stage = stage;
    this.rounds = rounds;
    this.lastIds = new long[stage.scaled(PAIRS)];
  }

  void measure() throws IOException, InterruptedException {
    load();
    Map<String, ClientPath> paths = openPaths();
    try {
      // The lone caller comes first, so that it finds no stream that others have opened.
      compare(paths, "lone_", 1, Math.ceilDiv(lastIds.length, FEWER));
      compare(paths, "", Callers.COUNT, lastIds.length);
    } finally {
      for (ClientPath path : paths.values()) {
        path.close();
      }
    }
  }

  private void load() throws InterruptedException {
    var _ =
        stage
            .loaders()
            .run(
                OptionalInt.of(Callers.COUNT),
                lastIds.length,
                Callers.UNTIL_DONE,
                i ->
                    stage.messenger().join(pair((int) i), List.of(sender((int) i), peer((int) i))));
    groups.forEach(group -> stage.messenger().join(group, readers));
    List<String> history =
        IntStream.rangeClosed(1, GROUPS * GROUP_HISTORY)
            .mapToObj(i -> TEXT + (i > GROUPS * (GROUP_HISTORY - 1) ? WORD + " " : "") + i)
            .toList();
    stage.appendAll(
        IntStream.range(0, history.size())
            .mapToObj(i -> stage.item(groups.get(i % GROUPS), history.get(i))));
    OneCallBackend.awaitDelivery(stage.messenger());
    readers.forEach(user -> positions.add(endOfInbox(user)));
    stage.appendAll(Stream.of(stage.item(groups.getFirst(), NEWEST)));

    List<String> lasts = history.subList(history.size() - GROUPS, history.size());
    answers.put(Call.SYNC, withNewest(List.of()));
    answers.put(Call.PAGE, withNewest(history));
    answers.put(Call.LIST, withNewest(lasts.subList(1, GROUPS)));
    answers.put(Call.SEARCH, withNewest(lasts));
  }

  /** Of a device without state. A position with state would begin each sync with a fall-back. */
  private String endOfInbox(String user) {
    DevicePage page = stage.messenger().sync(user, DevicePosition.START, ClientPath.PAGE_SIZE);
    while (page.hasMore()) {
      page = stage.messenger().sync(user, page.position(), ClientPath.PAGE_SIZE);
    }
    return Base64.getUrlEncoder().withoutPadding().encodeToString(page.position().toBytes());
  }

  private static List<String> withNewest(List<String> texts) {
    return Stream.concat(texts.stream(), Stream.of(NEWEST)).sorted().toList();
  }

  private static String pair(int number) {
    return CostStage.name("pair", number);
  }

  private static String sender(int pair) {
    return CostStage.name("sender", pair + 1);
  }

  private static String peer(int pair) {
    return CostStage.name("peer", pair + 2);
  }

  private Map<String, ClientPath> openPaths() {
    Path checkout = Path.of(System.getProperty(CHECKOUT, "")).toAbsolutePath();
    String nodes = String.join(",", stage.server().endpoints());
    String python = System.getenv().getOrDefault("TIDELINE_PYTHON", "python3");
    Map<String, ClientPath> paths = new LinkedHashMap<>();
    paths.put("java", new JavaPath(stage.messenger(), stage.loaders()));
    open(paths, "typescript", () -> ClientProcess.typeScript(checkout, nodes));
    for (String mode : List.of("threads", "asyncio")) {
      open(paths, "python-" + mode, () -> ClientProcess.python(checkout, nodes, python, mode));
    }
    String store = stage.messenger().store();
    paths.put("http", new HttpPath(stage.server().httpEndpoint(), store, stage.loaders()));
    return paths;
  }

  private void open(Map<String, ClientPath> paths, String name, Opener opener) {
    try {
      paths.put(name, opener.open());
    } catch (NotInstalledException missing) {
      stage.progress().accept("skipping " + name + ": " + missing.getMessage());
    }
  }

  private void compare(Map<String, ClientPath> paths, String prefix, int callers, int count)
      throws IOException, InterruptedException {
    List<CostRounds.Case> cases = new ArrayList<>();
    paths.forEach(
        (name, path) ->
            cases.add(
                new CostRounds.Case(
                    name,
                    () -> {
                      Map<String, Double> figures = new HashMap<>();
                      for (Call call : Call.values()) {
                        turn(name, path, call, callers, count)
                            .forEach((figure, mean) -> figures.put(prefix + call + figure, mean));
                      }
                      return figures;
                    })));
    rounds.compare(cases);
  }

  /** A turn of writes ends when they are delivered. */
  private Map<String, Double> turn(String name, ClientPath path, Call call, int callers, int count)
      throws IOException, InterruptedException {
    int calls = call == Call.PAGE ? Math.ceilDiv(count, FEWER) : count;
    List<Asked> asked = IntStream.range(0, calls).mapToObj(i -> ask(call, i)).toList();
    ThreadTimes before = stage.server().threadTimes();
    ClientPath.Done done = path.run(call, callers, asked.stream().map(Asked::item).toList());
    if (call == Call.SEND || call == Call.MARK) {
      OneCallBackend.awaitDelivery(stage.messenger(), OneCallBackend.DRAIN_POLL);
    }
    double serverMicros = stage.server().threadTimes().serverMicrosSince(before);
    for (int i = 0; i < calls; i++) {
      List<String> found = done.answers().get(i).stream().sorted().toList();
      expect("a " + call + " by " + name, asked.get(i).sortedAnswer, found);
    }
    return Map.of(
        "_client_cpu_us", done.clientMicros() / calls,
        "_server_cpu_us", serverMicros / calls,
        "_ms", done.millis() / calls);
  }

  private Asked ask(Call call, int number) {
    return switch (call) {
      case SEND -> write(sender(number), number, ++lastIds[number]);
      case MARK -> write(peer(number), number, lastIds[number]);
      case SYNC, PAGE, LIST, SEARCH -> {
        int reader = number % READERS;
        String position = call == Call.SYNC ? positions.get(reader) : "";
        Item item = new Item(readers.get(reader), "", 0, WORD, position);
        yield new Asked(item, answers.getOrDefault(call, List.of()));
      }
    };
  }

  private static Asked write(String user, int pair, long id) {
    return new Asked(new Item(user, pair(pair), id, TEXT, ""), List.of(Long.toString(id)));
  }
}
