package io.tideline.server.service.conversation;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_ARITY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListMetaResponse;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.read.FieldSelection;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.DeliverySchemas;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The timelines for which a user has a membership record, each with the ids that it allows. */
final class MembershipSelection implements Selection {

  private static final FieldPath STORE = FieldPath.of("memberships").field("store");
  private static final FieldPath PREFIX = FieldPath.of("memberships").field("prefix");
  private static final FieldSelection RANGES = FieldSelection.of(Sight.FIELDS);

  /** Heap of a record and its candidate, and the work to step to it, but for their bytes. */
  private static final int RECORD_BYTES = 256;

  /** A record with its encoded fields. */
  record Membership(byte[] key, byte[] fields) {}

  private final Stores stores;
  private final Forwarding forwarding;
  private final StoreDescriptor records;
  private final UserMemberships asked;
  private final SequenceMode mode;
  private final @Nullable FieldFilter filter;
  private final @Nullable FieldSelection projection;

  /** What a record's key has before that of its timeline. */
  private final int userBytes;

  /**
   * @param store the listed one
   * @param records the membership store
   */
  MembershipSelection(
      Stores stores,
      Forwarding forwarding,
      StoreDescriptor store,
      StoreDescriptor records,
      UserMemberships asked) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.records = records;
    this.asked = asked;
    this.mode = store.options().getSequenceMode();
    this.filter = asked.hasFilter() ? FieldFilter.of(asked.getFilter()) : null;
    this.projection = asked.hasProjection() ? FieldSelection.of(asked.getProjection()) : null;
    int userFields = userFields(records.schema(), store.schema());
    var _ = Identifiers.encodePrefix(PREFIX, asked.getPrefixList(), records.schema());
    if (asked.getPrefixCount() < userFields) {
      throw Check.refuse(
          ERROR_REASON_IDENTIFIER_ARITY,
          PREFIX,
          asked.getPrefixCount() + " fields",
          "at least " + userFields + " fields",
          "does not name a user; give the first " + userFields + " fields of " + records.name());
    }
    this.userBytes =
        IdentifierCodec.encodePrefix(asked.getPrefixList().subList(0, userFields)).length;
  }

  /** How many leading fields of a record's identifier name the user. */
  private static int userFields(List<IdentifierField> records, List<IdentifierField> store) {
    int count = records.size() - store.size();
    if (count < 1 || !DeliverySchemas.endsWith(records, store)) {
      throw Check.refuse(
          count < 1 ? ERROR_REASON_IDENTIFIER_ARITY : ERROR_REASON_IDENTIFIER_TYPE,
          STORE,
          "(" + types(records) + ")",
          "(a user, " + types(store) + ")",
          "has the identifier (%s); it must be a user followed by the listed store's (%s)"
              .formatted(types(records), types(store)));
    }
    return count;
  }

  private static String types(List<IdentifierField> schema) {
    return schema.stream()
        .map(field -> Texts.of(field.getType()))
        .collect(Collectors.joining(", "));
  }

  @Override
  public Part part(ByteString token, ReadOptions read, CallContext context) throws Exception {
    return part(token, Limits.PAGE_ENTRIES_MAX, read, context);
  }

  Part part(ByteString token, int limit, ReadOptions read, CallContext context) throws Exception {
    return select(list(token, Math.min(limit, Limits.PAGE_ENTRIES_MAX), read, context), context);
  }

  /** Encoded; only if the prefix names no more. */
  byte[] user() {
    return IdentifierCodec.encode(asked.getPrefixList());
  }

  Part select(Listing.Page<Membership> page, CallContext context) throws Exception {
    List<Candidate> candidates = new ArrayList<>(page.items().size());
    List<Candidate> malformed = new ArrayList<>();
    FieldParser parser = new FieldParser(context);
    try (Pace pace = new Pace(context)) {
      for (Membership membership : page.items()) {
        byte[] fields = membership.fields();
        if (filter != null && !filter.matches(new WireFields(fields), parser, pace)) {
          continue;
        }
        byte[] key = Arrays.copyOfRange(membership.key(), userBytes, membership.key().length);
        Optional<Sight> sight = sightOf(fields, parser, pace);
        if (sight.isPresent()) {
          candidates.add(new Candidate(key, null, sight.get(), project(fields)));
        } else {
          malformed.add(new Candidate(key, null, Sight.WHOLE, null));
        }
      }
    }
    return new Part(
        candidates, malformed, page.items().size(), page.nextPageToken(), page.sessionToken());
  }

  /** The record of a member who has never left is not parsed. */
  private Optional<Sight> sightOf(byte[] fields, FieldParser parser, Pace pace)
      throws IOException, InterruptedException {
    WireFields after = RANGES.onlyValue(new WireFields(fields), "after");
    if (after != null
        && after.next()
        && after.number() == Value.INT64_VALUE_FIELD_NUMBER
        && after.remaining() == 0) {
      pace.work(fields.length);
      return Optional.of(Sight.after(CodedInputStream.decodeZigZag64(after.bits()), mode));
    }
    return Sight.of(parser.parse(new WireFields(fields), RANGES, pace), mode);
  }

  /** A part is copied, so that the page does not keep the whole record. */
  private @Nullable ByteString project(byte[] fields) {
    if (projection == null) {
      return null;
    }
    return UnsafeByteOperations.unsafeWrap(
        projection.isAll() ? fields : projection.select(new WireFields(fields)).toByteArray());
  }

  private Listing.Page<Membership> list(
      ByteString token, int limit, ReadOptions read, CallContext context) throws Exception {
    Listing.Asked page =
        new Listing.Asked(asked.getPrefixList(), null, null, false, limit, token, read);

    return new Listing<>(
            records, page, new Records(records.name(), page, forwarding, context), context)
        .fill(stores, forwarding);
  }

  private record Records(
      String store, Listing.Asked asked, Forwarding forwarding, CallContext context)
      implements Listing.Source<Membership> {

    @Override
    public void read(
        ReadView view, byte @Nullable [] start, byte @Nullable [] end, Listing<Membership> listing)
        throws IOException, InterruptedException {
      SmallReservations memory = new SmallReservations(context);
      try (Pace pace = new Pace(context);
          RecordCursor records = view.records(RecordTables.META, start, end)) {
        while (!listing.isFull() && records.next()) {
          byte[] key = records.key();
          byte[] fields = MetaRecord.decode(records.value()).value();
          pace.work(RECORD_BYTES + fields.length);
          memory.take(RECORD_BYTES + 2L * (key.length + fields.length));
          listing.add(key, new Membership(key, fields));
        }
      }
    }

    @Override
    public Listing.Page<Membership> ask(
        PartitionDescriptor partition, ByteString pageToken, int limit) throws Exception {
      ListMetaResponse there =
          forwarding.read(
              partition,
              MetaServiceGrpc.getListMetaMethod(),
              ListMetaRequest.newBuilder()
                  .setStore(store)
                  .addAllPrefix(asked.prefix())
                  .setRead(asked.read())
                  .setPageToken(pageToken)
                  .setLimit(limit)
                  .build(),
              ListMetaResponse.parser(),
              context);
      context.reserve(there.getSerializedSize());
      List<Membership> memberships = new ArrayList<>(there.getMetasCount());
      for (Meta meta : there.getMetasList()) {
        byte[] key = IdentifierCodec.encode(meta.getTimeline().getFieldsList());
        memberships.add(new Membership(key, meta.getFields().toByteArray()));
      }
      return new Listing.Page<>(memberships, there.getNextPageToken(), there.getSessionToken());
    }

    @Override
    public TimelineId timelineOf(Membership item) {
      return Identifiers.decode(item.key());
    }

    @Override
    public int sizeOf(Membership item) {
      return item.key().length + item.fields().length;
    }
  }
}
