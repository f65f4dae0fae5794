package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.DefaultFreshness;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Listing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Those of a user's conversations that their index allows to be on a page, or to have something
 * unread. Where the index does not serve, it goes on with all their memberships.
 *
 * <p>Conversations move in the index between two reads. So each read begins at the top, and goes
 * twice as far as the one before.
 *
 * <p>Under a broken lease, membership records may lack a conversation that the caller has joined
 * and written to. So only a linearizable read may find that an own write has no record.
 *
 * <p>Lifetime: one attempt of a call.
 */
final class IndexedSelection implements Selection {
  /** Its tokens only say that there is more. */
  private static final ByteString MORE = ByteString.copyFromUtf8("more");

  private final UserIndexes indexes;
  private final DeliveryStores all;
  private final MembershipSelection memberships;
  private final byte[] user;
  private final ReadUserIndexRequest.Builder asked;
  private final Set<ByteString> seen = new HashSet<>();
  private final List<Position> waiting = new ArrayList<>();

  private boolean readsRecords = true;

  /** Without records: the first part ends so many conversations behind {@code pageStart}. */
  private int firstCount;

  private Position pageStart = Position.FIRST;

  /** The index has named all through this position. */
  private Position bound = Position.FIRST;

  private boolean hasMore = true;

  /** Of the walk through all memberships; null while the index serves. */
  private @Nullable ByteString walkToken;

  /**
   * @param asked the kind and the limit of the first read
   */
  IndexedSelection(
      UserIndexes indexes,
      DeliveryStores all,
      MembershipSelection memberships,
      ReadUserIndexRequest.Builder asked) {
    this.indexes = indexes;
    this.all = all;
    this.memberships = memberships;
    this.user = memberships.user();
    this.asked = asked.setDeliveryId(all.conversations().options().getDeliveryId());
  }

  /**
   * For a caller who filters no memberships, and takes what the user sees from the rosters.
   *
   * @param count so many conversations with a bound behind {@code start} usually decide the page
   */
  IndexedSelection withoutRecords(Position start, int count) {
    readsRecords = false;
    pageStart = start;
    firstCount = count;
    return this;
  }

  @Override
  public boolean hasOfferedAllBefore(Position position) {
    return walkToken == null
        && (waiting.isEmpty()
            ? position.compareTo(bound) <= 0
            : position.compareTo(waiting.getFirst()) < 0);
  }

  @Override
  public Part part(ByteString token, ReadOptions read, CallContext context) throws Exception {
    if (token.isEmpty() && asked.hasNewest() && readsRecords) {
      // Most users' conversations fit one page. The index would only cost them a round.
      Part few = memberships.part(token, asked.getLimit(), read, context);
      if (few.nextToken().isEmpty() && !hasAllOwn(few.candidates())) {
        context.readWith(DefaultFreshness.LINEARIZABLE);
        few = memberships.part(token, asked.getLimit(), read, context);
      }
      if (few.nextToken().isEmpty()) {
        return few;
      }
    }
    if (walkToken == null && waiting.isEmpty() && !readIndex(context)) {
      walkToken = ByteString.EMPTY;
    }
    if (walkToken != null) {
      if (asked.getOwnCount() > 0) {
        context.readWith(DefaultFreshness.LINEARIZABLE);
      }
      Part part = memberships.part(walkToken, read, context);
      walkToken = part.nextToken();
      return new Part(
          unseen(part.candidates()),
          unseen(part.malformed()),
          part.examined(),
          part.nextToken(),
          part.sessionToken());
    }
    if (!readsRecords) {
      List<Position> offered = token.isEmpty() ? likelyOnPage() : waiting;
      List<Candidate> named =
          offered.stream().map(one -> new Candidate(one.key(), null, Sight.NONE, null)).toList();
      offered.clear();
      return new Part(
          named,
          List.of(),
          named.size(),
          hasMore || !waiting.isEmpty() ? MORE : ByteString.EMPTY,
          read.getSessionToken());
    }

    List<Meta> records = recordsOfWaiting(context);
    List<MembershipSelection.Membership> found = new ArrayList<>(records.size());
    for (int i = 0; i < records.size(); i++) {
      if (records.get(i).getRevision() != 0) {
        found.add(
            new MembershipSelection.Membership(
                Bytes.concat(user, waiting.get(i).key()),
                records.get(i).getFields().toByteArray()));
      }
    }
    waiting.subList(0, records.size()).clear();
    return memberships.select(
        new Listing.Page<>(
            found, hasMore || !waiting.isEmpty() ? MORE : ByteString.EMPTY, read.getSessionToken()),
        context);
  }

  private boolean hasAllOwn(List<Candidate> candidates) {
    for (OwnIds own : asked.getOwnList()) {
      byte[] key = own.getConversation().toByteArray();
      if (candidates.stream().noneMatch(one -> Arrays.equals(one.key(), key))) {
        return false;
      }
    }
    return true;
  }

  /** As {@link UserIndexes#memberships}. */
  private List<Meta> recordsOfWaiting(CallContext context) throws Exception {
    List<ByteString> names =
        Lists.transform(waiting, one -> UnsafeByteOperations.unsafeWrap(one.key()));
    List<Meta> records = indexes.memberships(all, user, names, context);
    for (int i = 0; i < records.size(); i++) {
      if (records.get(i).getRevision() == 0 && isOwn(names.get(i))) {
        context.readWith(DefaultFreshness.LINEARIZABLE);
        return indexes.memberships(all, user, names, context);
      }
    }
    return records;
  }

  private boolean isOwn(ByteString conversation) {
    return asked.getOwnList().stream().anyMatch(own -> own.getConversation().equals(conversation));
  }

  /** A view of the first that wait. Large groups have no bound, so they do not count. */
  private List<Position> likelyOnPage() {
    int end = 0;
    for (int left = firstCount; left > 0 && end < waiting.size(); end++) {
      if (waiting.get(end).timeMillis() < pageStart.timeMillis()) {
        left--;
      }
    }
    return waiting.subList(0, end);
  }

  /** False if it does not serve. */
  private boolean readIndex(CallContext context) throws Exception {
    if (asked.getLimit() > UserIndexes.LIMIT_MAX
        || !indexes.areComplete(all.conversations(), context)) {
      return false;
    }
    UserIndexPage index = indexes.read(all, user, asked, context);
    if (index.getInboxErasure() != 0) {
      return false;
    }
    for (int i = 0; i < index.getConversationsCount(); i++) {
      ByteString name = index.getConversations(i);
      bound = new Position(index.getNumbers(i), name.toByteArray());
      if (IdentifierCodec.isOf(bound.key(), all.conversations().schema()) && seen.add(name)) {
        waiting.add(bound);
      }
    }
    hasMore = index.getHasMore();
    asked.setLimit(2 * asked.getLimit());
    return true;
  }

  private List<Candidate> unseen(List<Candidate> candidates) {
    return candidates.stream()
        .filter(one -> !seen.contains(ByteString.copyFrom(one.key())))
        .toList();
  }
}
