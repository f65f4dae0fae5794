package io.tideline.tools.copy;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.tideline.client.ConsumerAdmin;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.DeliverySettings;
import io.tideline.client.ErrorCode;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineListSpec;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Copies the three stores of a messenger, and then has the new ones deliver. Until then they are
 * marked as loading, so all that they hold is the copy's to replace.
 *
 * <p>Threading: confined.
 */
final class MessengerCopy {

  private static final String MARK = "messenger copy";

  /**
   * Stays on a store when its mark has gone, so that an interrupted last step is known. It has the
   * {@link #identityOf} its source.
   */
  private static final String MARK_ANNOTATION = "tideline.messenger_copy";

  /** Devices' positions under these delivery ids stay valid: i64 each, big-endian. */
  private static final String FORMER_IDS = "tideline.former_delivery_ids";

  /** Has {@link Messenger#createStores} take the members from their records. It removes it. */
  private static final String ADOPTING = "adopting";

  private static final int FORMER_IDS_MAX = 16;
  private static final long POLL_MILLIS = 200;
  private static final long DELIVERY_NANOS_MAX = Duration.ofMinutes(1).toNanos();

  private final ToolContext context;
  private final Function<String, Source> sources;
  private final TidelineClient client;
  private final String sourcePrefix;
  private final String prefix;
  private final @Nullable Integer replicas;
  private final Consumer<String> warnings;

  /**
   * @param sources opens a store of the source cluster
   */
  MessengerCopy(
      ToolContext context,
      Function<String, Source> sources,
      TidelineClient client,
      String sourcePrefix,
      String prefix,
      @Nullable Integer replicas,
      Consumer<String> warnings) {
    this.context = context;
    this.sources = sources;
    this.client = client;
    this.sourcePrefix = sourcePrefix;
    this.prefix = prefix;
    this.replicas = replicas;
    Set<String> told = new HashSet<>(); // A store may be read several times.
    this.warnings =
        warning -> {
          if (told.add(warning)) {
            warnings.accept(warning);
          }
        };
  }

  /** Returns how many entries were written. */
  long prepare() throws IOException {
    try (Source conversations = conversations()) {
      return copy(conversations).writtenEntries();
    }
  }

  /** Returns how many entries of conversations were written. */
  long move() throws IOException, InterruptedException {
    String name = client.messenger(prefix).store();
    long written = 0;
    if (find(name)
        .filter(
            store ->
                store.annotations().containsKey(ADOPTING)
                    && store.annotations().containsKey(FORMER_IDS))
        .isEmpty()) {
      try (Source conversations = conversations();
          Source memberships = sources.apply(deliveryOf(conversations).membershipStore());
          Source inboxes = sources.apply(deliveryOf(conversations).inboxStore())) {
        written = copyQuiet(conversations, memberships, inboxes);
        open(memberships, StoreAlteration.builder());
        open(inboxes, StoreAlteration.builder());
        open(conversations, delivering(conversations, memberships, inboxes));
      }
    }
    var _ = client.messenger(prefix).createStores();
    return written;
  }

  private Source conversations() {
    Source source = sources.apply(client.messenger(sourcePrefix).store());
    if (source.definition().flatMap(StoreDefinition::delivery).isEmpty()) {
      source.close();
      throw new ToolException(
          ExitCode.FAILED,
          "the source's store " + source.store().name() + " has no delivery",
          "Copy it with 'tideline store copy'.");
    }
    return source;
  }

  private static DeliverySettings deliveryOf(Source conversations) {
    return conversations.definition().flatMap(StoreDefinition::delivery).orElseThrow();
  }

  /** A copy is no snapshot, so it counts only if the source has stood still. */
  private long copyQuiet(Source conversations, Source memberships, Source inboxes)
      throws IOException, InterruptedException {
    awaitDelivery(conversations);
    HashCode before = heads(conversations);
    long written = copy(conversations).writtenEntries();
    // Neither store keeps revisions that would tell an earlier copy from others' writes.
    for (Source derived : List.of(memberships, inboxes)) {
      purgeEarlierCopy(nameOf(derived), conversations);
      var _ = copy(derived);
    }
    awaitDelivery(conversations);
    if (copy(memberships).changedTimelines() > 0 || !heads(conversations).equals(before)) {
      throw new ToolException(
          ExitCode.FAILED,
          "the source was written during the copy, so the copy stays closed",
          "Stop the application's writes, and repeat the command.");
    }
    return written;
  }

  /**
   * Membership records follow the members only with delivery. A stale one would keep a leaver in.
   */
  private void awaitDelivery(Source conversations) throws InterruptedException {
    Messenger source = conversations.client().messengerOn(conversations.store().name());
    long start = context.nanoClock().getAsLong();
    while (!source.backlog().stream().allMatch(PartitionBacklog::isDelivered)) {
      if (context.nanoClock().getAsLong() - start > DELIVERY_NANOS_MAX) {
        throw new ToolException(
            ExitCode.FAILED,
            "the source has not delivered all its messages and changes of members within a minute",
            "Stop the application's writes, see 'tideline messenger backlog' there, and repeat the command.");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** Every message, edit and reaction moves its conversation's last id. */
  private static HashCode heads(Source conversations) {
    Hasher digest = Hashing.sha256().newHasher();
    for (TimelineHead head :
        conversations.client().timelines(TimelineListSpec.of(conversations.store().name()))) {
      digest
          .putInt(head.timeline().identifier().hashCode())
          .putLong(head.lastSequenceId())
          .putLong(head.epoch());
    }
    return digest.hash();
  }

  private CopyJob.Counts copy(Source source) throws IOException {
    CopyCommand.requireComplete(source.store());
    String name = nameOf(source);
    StoreInfo target = find(name).map(StoreDefinition::info).orElseGet(() -> create(source, name));
    if (!target.options().loading().equals(MARK)) {
      throw new ToolException(
          ExitCode.FAILED,
          "store " + name + " exists here, and is no unfinished copy of a messenger",
          "Choose another prefix with --as, or drop and purge the store.");
    }
    byte[] origin = client.stores().definition(name).annotations().get(MARK_ANNOTATION);
    Ancestry ancestry =
        new Ancestry(target, true, Arrays.equals(origin, identityOf(source)), context.wallClock());
    ancestry.checkOptions(source.store());
    try (Progress progress = new Progress(context, name, "entries")) {
      CopyJob.Counts counts =
          new CopyJob(source, client, target, List.of(), ancestry, warnings).run(progress);
      CopyCommand.requireWhole(target, counts);
      return counts;
    }
  }

  private static byte[] identityOf(Source source) {
    StoreInfo store = source.store();
    return Bytes.concat(
        Longs.toByteArray(store.storeId()), Longs.toByteArray(store.createTime().toEpochMilli()));
  }

  private StoreInfo create(Source source, String name) {
    StoreSpec.Builder spec =
        source
            .options()
            .spec(name)
            .loading(MARK)
            .annotations(annotationsOf(source, Map.of(MARK_ANNOTATION, identityOf(source))));
    if (replicas != null) {
      spec.replicas(replicas);
    }
    return client.stores().create(spec.build()).store();
  }

  private void purgeEarlierCopy(String name, Source conversations) {
    boolean isClosed =
        find(nameOf(conversations))
            .filter(store -> store.info().options().loading().equals(MARK))
            .isPresent();
    if (isClosed
        && find(name)
            .filter(store -> store.annotations().containsKey(MARK_ANNOTATION))
            .isPresent()) {
      var _ = client.stores().drop(name);
      client.stores().purge(name);
    }
  }

  private StoreAlteration.Builder delivering(
      Source conversations, Source memberships, Source inboxes) {
    StoreDefinition source = conversations.definition().orElseThrow();
    if (source.isRestored()) {
      warnings.accept(
          "The source has been restored, and a copy cannot tell which devices have seen that. Their positions are refused here, so they begin anew.");
    }
    byte[] former =
        source.isRestored()
            ? new byte[0]
            : Bytes.concat(
                Longs.toByteArray(source.deliveryId()),
                source.annotations().getOrDefault(FORMER_IDS, new byte[0]));
    DeliverySettings delivery = deliveryOf(conversations);
    return StoreAlteration.builder()
        .annotations(
            annotationsOf(
                conversations,
                Map.of(
                    FORMER_IDS,
                    Arrays.copyOf(former, Math.min(former.length, FORMER_IDS_MAX * Long.BYTES)),
                    ADOPTING,
                    new byte[] {'1'})))
        .delivery(
            DeliverySettings.of(nameOf(inboxes), nameOf(memberships))
                .withSenderField(delivery.senderField())
                .withFanOutMembersMax(delivery.fanOutMembersMax())
                .withBacklogEntriesMax(delivery.backlogEntriesMax()));
  }

  private static Map<String, byte[]> annotationsOf(Source source, Map<String, byte[]> more) {
    Map<String, byte[]> all = new TreeMap<>();
    source
        .options()
        .annotations()
        .values()
        .forEach((name, value) -> all.put(name, value.toByteArray()));
    all.putAll(more);
    return all;
  }

  /** Gives a store the source's present options and consumers, and then takes its mark off. */
  private void open(Source source, StoreAlteration.Builder last) {
    String name = nameOf(source);
    StoreDefinition definition = source.definition().orElseThrow();
    if (!CopyCommand.keepAlike(
        source.store().options(), client.stores().describe(name).store().options())) {
      throw new ToolException(
          ExitCode.FAILED,
          "the TTL, caps or indexes of the source's store "
              + source.store().name()
              + " have changed since the first copy",
          "Give store " + name + " the same with 'tideline store alter', and repeat the command.");
    }
    if (!definition.rules().equals(client.stores().definition(name).rules())) {
      var _ =
          client.stores().alter(name, StoreAlteration.builder().rules(definition.rules()).build());
    }
    if (definition.hasOwnedConsumers()) {
      var _ = client.stores().alter(name, StoreAlteration.builder().ownedConsumers(true).build());
    }
    definition
        .changeRetention()
        .ifPresent(
            retention -> {
              var _ =
                  client.stores().alter(name, StoreAlteration.builder().changes(retention).build());
              source
                  .client()
                  .changes(source.store().name())
                  .consumers()
                  .forEach(consumer -> recreate(consumer, name));
            });
    var _ =
        client
            .stores()
            .alter(
                name,
                last.dedupWindow(source.store().options().dedupWindow())
                    .auditAll(source.store().options().auditAll())
                    .loading("")
                    .build());
  }

  private void recreate(ConsumerStatus consumer, String store) {
    ConsumerAdmin copy = client.changes(store).consumer(consumer.name());
    copy.setOwner(consumer.owner());
    copy.moveToNow();
    warnings.accept(
        "Consumer %s of store %s begins now. Its workers must finish the source's changes there; it was %s behind."
            .formatted(consumer.name(), store, Humans.duration(consumer.lag())));
  }

  private String nameOf(Source source) {
    String name = source.store().name();
    return name.startsWith(sourcePrefix + "_")
        ? prefix + name.substring(sourcePrefix.length())
        : name;
  }

  private Optional<StoreDefinition> find(String name) {
    try {
      return Optional.of(client.stores().definition(name));
    } catch (TidelineException absent) {
      if (absent.code() != ErrorCode.STORE_NOT_FOUND) {
        throw absent;
      }
      return Optional.empty();
    }
  }
}
