package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.client.search.AggregateResult;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.MetaHit;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.proto.v1.PartitionAnswer;
import io.tideline.proto.v1.PartitionCoverage;
import io.tideline.proto.v1.SearchCoverage;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.SessionToken;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Asks the indexes of a store. Get it from {@link TidelineClient#search()}; {@link StoreClient}
 * makes and watches the indexes.
 *
 * <p>A search sees every write that was acknowledged before it began, whatever the client's read
 * consistency. It is retried like any read.
 *
 * <p>Errors of all searches: STORE_NOT_FOUND, INDEX_NOT_FOUND, FIELD_NOT_INDEXED, FIELD_TYPE, those
 * that name a limit, and SEARCH_BUSY. Unless a partial answer is allowed, also those of a partition
 * that cannot answer: PARTITION_UNAVAILABLE, INDEX_REBUILDING, and DEADLINE_EXCEEDED after the
 * client's deadline.
 *
 * <p>Thread-safe. Blocking methods throw {@link TidelineException}; the futures of the others are
 * completed with it.
 */
public final class SearchClient {

  private final Caller caller;
  private final CallSettings settings;

  SearchClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /** One page of the messages that match. Errors: also INVALID_TOKEN. */
  public SearchResult<MessageHit> messages(SearchSpec spec) {
    return Caller.await(messagesAsync(spec), false);
  }

  /** As {@link #messages}. */
  public CompletableFuture<SearchResult<MessageHit>> messagesAsync(SearchSpec spec) {
    return Futures.map(
        call(
            SearchServiceGrpc.getSearchMessagesMethod(),
            WireSearches.toMessagesRequest(spec),
            spec.store(),
            spec.scope()),
        response -> {
          saw(response.getCoverage());
          return WireSearches.fromWire(spec.store(), response);
        });
  }

  /** Searches what a user may see. */
  SearchResult<MessageHit> messagesOf(String user, SearchSpec spec) {
    SearchMessagesRequest request =
        WireSearches.toMessagesRequest(spec).toBuilder().setUser(WireNames.toWire(user)).build();
    SearchMessagesResponse response =
        Caller.await(
            call(SearchServiceGrpc.getSearchMessagesMethod(), request, spec.store(), spec.scope()),
            false);
    saw(response.getCoverage());
    return WireSearches.fromWire(spec.store(), response);
  }

  /**
   * The hits of all pages; the limit is the size of a page. Lazy: pages are fetched as the
   * iteration goes on, each within the client's deadline, and {@code next()} and {@code hasNext()}
   * throw {@link TidelineException}. Each {@code iterator()} begins a search of its own.
   *
   * @throws IllegalArgumentException if the limit is 0, or a partial answer is allowed: nobody
   *     would learn what is missing
   */
  public Iterable<MessageHit> allMessages(SearchSpec spec) {
    return all(spec, this::messages);
  }

  /**
   * One page of the timelines whose meta matches. Errors: also INVALID_TOKEN.
   *
   * @throws IllegalArgumentException if neighbours are asked for
   */
  public SearchResult<MetaHit> meta(SearchSpec spec) {
    return Caller.await(metaAsync(spec), false);
  }

  /** As {@link #meta}. */
  public CompletableFuture<SearchResult<MetaHit>> metaAsync(SearchSpec spec) {
    return Futures.map(
        call(
            SearchServiceGrpc.getSearchMetaMethod(),
            WireSearches.toMetaRequest(spec),
            spec.store(),
            spec.scope()),
        response -> {
          saw(response.getCoverage());
          return WireSearches.fromWire(spec.store(), response);
        });
  }

  /** As {@link #allMessages}, of meta. */
  public Iterable<MetaHit> allMeta(SearchSpec spec) {
    return all(spec, this::meta);
  }

  /**
   * Counts and sums up what a query finds, in groups. Errors: also TOO_MANY for more than 10,000
   * groups, or groups of more than 3 MiB; none is left out silently.
   */
  public AggregateResult aggregate(AggregateSpec spec) {
    return Caller.await(aggregateAsync(spec), false);
  }

  /** As {@link #aggregate}. */
  public CompletableFuture<AggregateResult> aggregateAsync(AggregateSpec spec) {
    return Futures.map(
        call(
            SearchServiceGrpc.getAggregateMethod(),
            WireSearches.toRequest(spec),
            spec.store(),
            spec.scope()),
        response -> {
          saw(response.getCoverage());
          return WireSearches.fromWire(response);
        });
  }

  /** A search has no session token, but its coverage says the same. */
  private void saw(SearchCoverage coverage) {
    SessionToken.Builder seen = SessionToken.newBuilder();
    for (PartitionCoverage partition : coverage.getPartitionsList()) {
      if (partition.getAnswer() == PartitionAnswer.PARTITION_ANSWER_COMPLETE) {
        seen.addSeen(partition.getPartitionId()).addSeen(partition.getPosition());
      }
    }
    settings.saw(seen.build().toByteString());
  }

  /** A search of one timeline goes to its leader, if that is known: it has a replica. */
  private <Q, R> CompletableFuture<R> call(
      MethodDescriptor<Q, R> method, Q request, String store, SearchScope scope) {
    TimelineKey only =
        scope instanceof SearchScope.Timelines list && list.timelines().size() == 1
            ? new TimelineKey(store, list.timelines().get(0))
            : null;
    return caller.call(method, request, WriteKind.READ, store, only, settings);
  }

  private static <H> Iterable<H> all(
      SearchSpec spec, Function<SearchSpec, SearchResult<H>> search) {
    if (spec.limit() == 0) {
      throw new IllegalArgumentException("limit 0 gives pages without hits; give at least 1");
    }
    if (spec.allowPartial()) {
      throw new IllegalArgumentException(
          "a partial answer is allowed; ask page by page, and look at the coverage of each");
    }
    return () -> new PageIterator<>(token -> page(spec, token, search));
  }

  private static <H> PageIterator.ListingPage<H> page(
      SearchSpec first, ByteString token, Function<SearchSpec, SearchResult<H>> search) {
    SearchResult<H> page =
        search.apply(WireSearches.token(token).map(first::withPageToken).orElse(first));
    return new PageIterator.ListingPage<>(
        page.hits(), WireSearches.token(page.nextPageToken().orElse("")));
  }
}
