package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Feeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Keeps a chat from being marked as a feed, which would let anybody follow its groups, and stop its
 * members from writing. It also keeps a feed from losing its mark by accident.
 *
 * <p>A feed's author joins their page with the first post, whereas a group has no member of its own
 * name. The majority of a sample decides, because an erasure may have taken an author out.
 */
public record FeedMarks(Stores stores, TimelineListing timelines, MetaListing metas) {
  /** Each takes a read, maybe of another node. */
  private static final int SAMPLED_MAX = 50;

  /**
   * A program that replaces the annotations with its own must not open a feed to its followers. So
   * only a request that has seen the mark, in expected_annotations, can remove it.
   */
  AlterStoreRequest keepingMark(
      AlterStoreRequest request, Function<String, Optional<StoreDescriptor>> catalog) {
    if (!request.getUpdateFieldsList().contains("annotations")
        || request.hasExpectedAnnotations()) {
      return request;
    }
    stores.awaitCurrent();
    AlterStoreRequest.Builder kept = request.toBuilder();
    catalog
        .apply(request.getName())
        .map(store -> store.options().getAnnotations().getValuesMap().get(Feeds.MARK))
        .ifPresent(
            mark -> kept.getOptionsBuilder().getAnnotationsBuilder().putValues(Feeds.MARK, mark));
    return kept.build();
  }

  void requireNoChat(AlterStoreRequest request, CallContext context) throws Exception {
    if (!request.getUpdateFieldsList().contains("annotations")
        || !Feeds.isFeed(request.getOptions())) {
      return;
    }
    StoreDescriptor store = stores.requireCurrent(request.getName(), context);
    if (Feeds.isFeed(store.options()) || !store.options().hasDelivery()) {
      return;
    }
    List<TimelineHead> sample = sample(store, context);
    int groups = 0;
    for (TimelineHead conversation : sample) {
      groups += hasAuthor(store, conversation, context) ? 0 : 1;
    }
    if (2 * groups > sample.size()) {
      throw Check.refuse(
          ERROR_REASON_CONDITION_FAILED,
          FieldPath.of("options").field("annotations"),
          Feeds.MARK,
          "a store of authors' pages",
          "would make %s a feed, but it holds a chat: %d of its first %d conversations have no member of their own name. Give the feed another name"
              .formatted(store.name(), groups, sample.size()));
    }
  }

  /** The first conversations that have had an entry. */
  private List<TimelineHead> sample(StoreDescriptor store, CallContext context) throws Exception {
    List<TimelineHead> sample = new ArrayList<>();
    ListTimelinesRequest.Builder request = ListTimelinesRequest.newBuilder().setStore(store.name());
    do {
      Listing.Page<TimelineHead> page =
          timelines.page(request.setLimit(SAMPLED_MAX - sample.size()).build(), store, context);
      sample.addAll(page.items());
      request.setPageToken(page.nextPageToken());
    } while (sample.size() < SAMPLED_MAX && !request.getPageToken().isEmpty());
    return sample;
  }

  private boolean hasAuthor(StoreDescriptor store, TimelineHead conversation, CallContext context)
      throws Exception {
    StoreDescriptor memberships = stores.requireMembershipStore(store);
    IdentifierValue name = conversation.getTimeline().getFields(0);
    ListMetaRequest.Builder request =
        ListMetaRequest.newBuilder().setStore(memberships.name()).addPrefix(name).addPrefix(name);
    Listing.Page<Meta> page;
    do {
      page = metas.page(request.build(), memberships, context);
      request.setPageToken(page.nextPageToken());
    } while (page.items().isEmpty() && !page.nextPageToken().isEmpty());
    return !page.items().isEmpty();
  }
}
