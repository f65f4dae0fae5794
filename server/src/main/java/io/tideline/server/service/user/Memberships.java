package io.tideline.server.service.user;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.tideline.lsm.MemoryOnly;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Value;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.validate.Identifiers;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Reads membership records, and remembers for some seconds those of present members. All others are
 * read each time: who has just joined, or has come back, must not wait.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class Memberships {
  /** No answer shows an entry by a record that was read longer ago. */
  static final long BELIEVED_MILLIS = 10_000;

  /** Less, for the call that uses the record takes time, too. */
  private static final long KEPT_MILLIS = 8_000;

  /** Heap of a record, but for its key and its ranges. */
  private static final int RECORD_BYTES = 300;

  private static final int RANGE_BYTES = 32;

  /** A listing takes so many records for each that is wanted: the others lie between them. */
  private static final int LISTED_PER_WANTED = 4;

  private static final Projection FIELDS =
      Projection.newBuilder().addAllFieldNames(Sight.FIELDS).build();

  /**
   * What a record allowed.
   *
   * @param timeMillis when its reading began
   */
  record Known(Sight sight, long timeMillis) {}

  /** The mode is that of the store that the record is about. */
  private record Key(long storeId, ByteString timeline, SequenceMode mode) {}

  private final MetaListing listing;
  private final InstantSource clock;
  private final Cache<Key, Known> members;
  private final LongAdder reads = new LongAdder();

  /**
   * @param bytesMax heap for records
   */
  public Memberships(MetaListing listing, InstantSource clock, long bytesMax) {
    this.listing = listing;
    this.clock = clock;
    this.members =
        Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(bytesMax)
            .weigher(
                (Key key, Known known) ->
                    RECORD_BYTES
                        + key.timeline().size()
                        + RANGE_BYTES * known.sight().ranges().size())
            .expireAfterWrite(Duration.ofMillis(KEPT_MILLIS))
            .build();
  }

  /** How often records were read. */
  public long reads() {
    return reads.sum();
  }

  /**
   * Some records by their encoded identifiers, in that order; null for one that is not there or
   * cannot be read.
   *
   * @param user the first field of all of them
   * @param mode of the store that they are about
   */
  @Nullable Known[] find(
      StoreDescriptor store,
      IdentifierValue user,
      List<ByteString> timelines,
      SequenceMode mode,
      CallContext context)
      throws Exception {
    long now = clock.millis();
    @Nullable Known[] found = new Known[timelines.size()];
    TreeSet<ByteString> wanted = null;
    for (int place = 0; place < found.length; place++) {
      ByteString timeline = timelines.get(place);
      Known known = members.getIfPresent(new Key(store.storeId(), timeline, mode));
      if (known != null && known.timeMillis() <= now && now - known.timeMillis() < KEPT_MILLIS) {
        found[place] = known;
      } else {
        if (wanted == null) {
          wanted = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        }
        wanted.add(timeline);
      }
    }
    if (wanted == null) {
      return found;
    }
    Map<ByteString, Known> fresh = new HashMap<>();
    while (!wanted.isEmpty()) {
      read(store, user, wanted, context)
          .forEach(
              (timeline, fields) ->
                  Sight.of(fields, mode)
                      .map(
                          sight ->
                              keep(new Key(store.storeId(), timeline, mode), new Known(sight, now)))
                      .ifPresent(known -> fresh.put(timeline, known)));
    }
    for (int place = 0; place < found.length; place++) {
      if (found[place] == null) {
        found[place] = fresh.get(timelines.get(place));
      }
    }
    return found;
  }

  private Known keep(Key key, Known known) {
    if (known.sight().isMember()) {
      members.put(key, known);
    }
    return known;
  }

  /** Reads a page from the first that is wanted, and takes what it has covered out of these. */
  private Map<ByteString, Map<String, Value>> read(
      StoreDescriptor store, IdentifierValue user, TreeSet<ByteString> wanted, CallContext context)
      throws Exception {
    MemoryOnly.beforeWaiting();
    reads.increment();
    ListMetaRequest request =
        ListMetaRequest.newBuilder()
            .setStore(store.name())
            .addPrefix(user)
            .setStart(Identifiers.decode(wanted.first().toByteArray()))
            .setLimit(
                Math.min(Limits.PAGE_ENTRIES_MAX, 1 + LISTED_PER_WANTED * (wanted.size() - 1)))
            .setProjection(FIELDS)
            .build();
    Map<ByteString, Map<String, Value>> records = new HashMap<>();
    // A part, so that the memory of the records in between is given back.
    try (CallContext.Part part = context.part(context.millisLeft())) {
      Listing.Page<Meta> page = listing.page(request, store, part.context());
      for (Meta meta : page.items()) {
        ByteString timeline =
            ByteString.copyFrom(IdentifierCodec.encode(meta.getTimeline().getFieldsList()));
        if (wanted.contains(timeline)) {
          records.put(timeline, meta.getFields().getFieldsMap());
        }
        wanted.headSet(timeline, true).clear();
      }
      if (page.nextPageToken().isEmpty()) {
        wanted.clear();
      }
    }
    return records;
  }
}
