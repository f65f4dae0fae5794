package io.tideline.it.limits;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.BatchPutMetaRequest;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.DeleteMetaRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.InitialPartitions;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListRangesRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.NamedTimelines;
import io.tideline.proto.v1.Policy;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.Read;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RevokeAccessKeyRequest;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelinePiece;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UserTimelines;
import io.tideline.proto.v1.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * For every method a request that is as large as its limits allow, in the shape that costs a node
 * most: many small parts rather than one large, the longest identifiers, the largest entries. The
 * smallest request stands where there is no limit to reach.
 */
final class LargestRequests {

  static final String DENSE = "dense";
  static final String MANUAL = "manual";

  private static final int TIMELINES = 1_000;
  private static final int RESTORED_TIMELINES = 100;
  private static final int CONDITIONS = 1_024;
  private static final int MEBIBYTE = 1 << 20;
  private static final int GRANTS = 32;
  private static final String ACCOUNT = "a".repeat(64);
  private static final String ISSUER = "i".repeat(32);

  /** Of 4,096 encoded bytes, with a number in them. */
  private static final String LONG_NAME = "n".repeat(4_000);

  /** In {@link #DENSE}: rows of {@link #ROW_CHARS}, alike in all but their last character. */
  private static final TimelineId ROWS = Wire.id("rows");

  private static final int ROW_CHARS = 60_000;
  private static final int LARGE_CHARS = 900_000;

  /** By the method's full name, {@code tideline.v1.TimelineService/Append}. */
  private final Map<String, Message> requests;

  private LargestRequests(Map<String, Message> requests) {
    this.requests = requests;
  }

  /** The request for a method; fails if there is none, as for a method that is new. */
  Message of(String method) {
    Message request = requests.get(method);
    if (request == null) {
      throw new AssertionError(
          method + " has no request at its limits: add one to " + LargestRequests.class.getName());
    }
    return request;
  }

  /** Of a read that has a projection: it parses all that it reads, and answers next to nothing. */
  static Optional<Message> idsOnly(Message request) {
    FieldDescriptor projection = request.getDescriptorForType().findFieldByName("projection");
    if (projection == null) {
      return Optional.empty();
    }
    Message.Builder read = request.toBuilder();
    if (read instanceof SyncRequest.Builder sync) {
      for (int i = 0; i < TIMELINES; i++) {
        sync.getPositionsBuilder(i).setTimeline(largeTimeline(i));
      }
    }
    return Optional.of(
        read.setField(projection, Projection.newBuilder().setIdsOnly(true).build()).build());
  }

  /**
   * Writes what the requests read, except for searches.
   *
   * @param large timelines whose newest entry is large
   * @param rows entries that a filter looks at
   */
  static void prepare(Wire wire, int large, int rows) {
    wire.createStore(DENSE, StoreOptions.getDefaultInstance());
    wire.createStore(
        MANUAL,
        StoreOptions.newBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_MANUAL).build());
    for (int i = 0; i < large; i++) {
      wire.append(DENSE, largeTimeline(i), Wire.text("x".repeat(LARGE_CHARS)));
    }
    for (int i = 0; i < rows; i++) {
      wire.append(DENSE, ROWS, Wire.text("x".repeat(ROW_CHARS)));
    }
  }

  private static TimelineId largeTimeline(int number) {
    return Wire.id("large-" + number);
  }

  /**
   * @param indexed messages that {@link LargestSearches#prepare} has written
   */
  static LargestRequests create(int indexed) {
    List<TimelineId> longNames = new ArrayList<>();
    // Together just within what a call may name.
    List<TimelineId> fittingNames = new ArrayList<>();
    List<TimelineId> large = new ArrayList<>();
    List<TimelineId> inboxes = new ArrayList<>();
    for (int i = 0; i < TIMELINES; i++) {
      longNames.add(Wire.id(LONG_NAME + i));
      fittingNames.add(Wire.id("n".repeat(500) + i));
      large.add(largeTimeline(i));
    }
    for (int i = 0; i < 10 * TIMELINES; i++) {
      inboxes.add(Wire.id("inbox-" + i));
    }
    TimelineId timeline = longNames.getFirst();
    List<SyncPosition> positions =
        fittingNames.stream().map(id -> SyncPosition.newBuilder().setTimeline(id).build()).toList();
    return new LargestRequests(
        Map.ofEntries(
            entry("StoreService/CreateStore", createStore(fittingNames)),
            entry(
                "StoreService/DescribeStore",
                DescribeStoreRequest.newBuilder().setName(DENSE).build()),
            smallest("StoreService/ListStores"),
            entry("StoreService/AlterStore", alterStore()),
            entry(
                "ErasureService/Erase",
                EraseRequest.newBuilder().setStore("none").addAllTimelines(fittingNames).build()),
            entry("HistoryService/LoadTimelines", load()),
            smallest("BackupService/CreateBackup"),
            smallest("BackupService/StartBackup"),
            smallest("BackupService/DescribeBackups"),
            smallest("BackupService/ForgetBackupTarget"),
            entry(
                "RestoreService/Restore",
                RestoreRequest.newBuilder()
                    .setStore(DENSE)
                    .addAllTimelines(longNames.subList(0, RESTORED_TIMELINES))
                    .build()),
            entry("StoreService/DropStore", DropStoreRequest.newBuilder().setName("none").build()),
            smallest("StoreService/RecoverStore"),
            smallest("StoreService/PurgeStore"),
            smallest("StoreService/EstimateRemoval"),
            entry(
                "TimelineService/Append",
                AppendRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .setMessage(smallTexts(MEBIBYTE - 100))
                    .build()),
            entry("TimelineService/BatchAppend", batch()),
            entry(
                "TimelineService/FanOut",
                FanOutRequest.newBuilder()
                    .setMessageKey("once")
                    .setMessage(Wire.text("to all"))
                    .setInboxStore(DENSE)
                    .addAllInboxes(inboxes)
                    .build()),
            entry(
                "TimelineService/Put",
                PutRequest.newBuilder()
                    .setStore(MANUAL)
                    .setTimeline(timeline)
                    .setSequenceId(1)
                    .setMessage(smallTexts(MEBIBYTE - 100))
                    .build()),
            entry(
                "TimelineService/Update",
                UpdateRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(ROWS)
                    .setSequenceId(1)
                    .putAllSetFields(smallFields(1_000).getFieldsMap())
                    .setCondition(filter())
                    .build()),
            entry(
                "TimelineService/Recall",
                RecallRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .setSequenceId(1)
                    .build()),
            entry(
                "TimelineService/Delete",
                DeleteRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .setSequenceId(1)
                    .build()),
            entry(
                "TimelineService/Trim",
                TrimRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .setThroughSequenceId(1)
                    .build()),
            entry(
                "TimelineService/DeleteTimeline",
                DeleteTimelineRequest.newBuilder().setStore(DENSE).setTimeline(timeline).build()),
            entry(
                "TimelineService/Get",
                GetRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(large.getFirst())
                    .setSequenceId(1)
                    .build()),
            entry(
                "TimelineService/Scan",
                ScanRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(ROWS)
                    .setLimit(1_000)
                    .setLimitBytes(4 * MEBIBYTE)
                    .setFilter(filter())
                    .build()),
            entry(
                "TimelineService/Latest",
                LatestRequest.newBuilder().setStore(DENSE).addAllTimelines(large).build()),
            entry(
                "TimelineService/Heads",
                HeadsRequest.newBuilder().setStore(DENSE).addAllTimelines(fittingNames).build()),
            entry(
                "TimelineService/ListConversations",
                ListConversationsRequest.newBuilder()
                    .setStore(DENSE)
                    .setNamed(NamedTimelines.newBuilder().addAllTimelines(large))
                    .setReader("r".repeat(128))
                    .setUnreadFilter(filter())
                    .setLimit(1_000)
                    .build()),
            entry(
                "TimelineService/CheckDelivery",
                CheckDeliveryRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(large.getFirst())
                    .setUser(fittingNames.getFirst())
                    .setReader("r".repeat(128))
                    .setInboxStore(DENSE)
                    .addConversationFields("c".repeat(255))
                    .setSequenceIdField("s".repeat(255))
                    .build()),
            entry(
                "TimelineService/Sync",
                SyncRequest.newBuilder()
                    .setStore(DENSE)
                    .addAllPositions(positions)
                    .setLimit(1_000)
                    .setLimitBytes(4 * MEBIBYTE)
                    .build()),
            entry(
                "TimelineService/BatchRead",
                BatchReadRequest.newBuilder()
                    .setStore(DENSE)
                    .addAllReads(
                        Collections.nCopies(
                            32,
                            Read.newBuilder()
                                .setScan(
                                    ScanRequest.newBuilder()
                                        .setStore(DENSE)
                                        .setTimeline(ROWS)
                                        .setLimit(1))
                                .build()))
                    .build()),
            entry(
                "TimelineService/Tail",
                TailRequest.newBuilder().setStore(DENSE).addAllPositions(positions).build()),
            entry(
                "MetaService/PutMeta",
                PutMetaRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .setFields(smallTexts(MEBIBYTE - 100))
                    .build()),
            entry(
                "MetaService/UpdateMeta",
                UpdateMetaRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .putAllSetFields(smallFields(1_000).getFieldsMap())
                    .setCondition(filter())
                    .build()),
            entry(
                "MetaService/GetMeta",
                GetMetaRequest.newBuilder().setStore(DENSE).setTimeline(timeline).build()),
            entry(
                "MetaService/DeleteMeta",
                DeleteMetaRequest.newBuilder().setStore(DENSE).setTimeline(timeline).build()),
            entry(
                "MetaService/ListMeta",
                ListMetaRequest.newBuilder().setStore(DENSE).setLimit(1_000).build()),
            entry(
                "TimelineService/ListTimelines",
                ListTimelinesRequest.newBuilder().setStore(DENSE).setLimit(1_000).build()),
            entry("CursorService/CommitCursors", cursors(fittingNames)),
            entry(
                "CursorService/SetCursors",
                SetCursorsRequest.newBuilder()
                    .setStore(DENSE)
                    .addAllCursors(cursors(fittingNames).getCursorsList())
                    .setRequestId("i".repeat(128))
                    .build()),
            entry(
                "CursorService/RemoveCursors",
                RemoveCursorsRequest.newBuilder()
                    .setStore(DENSE)
                    .setReader("x".repeat(128))
                    .addAllTimelines(fittingNames)
                    .build()),
            entry(
                "CursorService/TailCursors",
                TailCursorsRequest.newBuilder()
                    .setStore(DENSE)
                    .addAllTimelines(fittingNames)
                    .build()),
            entry("MetaService/BatchPutMeta", metas(fittingNames)),
            entry(
                "MetaService/BatchGetMeta",
                BatchGetMetaRequest.newBuilder()
                    .setStore(DENSE)
                    .addAllTimelines(fittingNames)
                    .build()),
            entry(
                "CursorService/GetCursors",
                GetCursorsRequest.newBuilder()
                    .setStore(DENSE)
                    .setReader("r".repeat(128))
                    .addAllTimelines(fittingNames)
                    .build()),
            entry(
                "CursorService/ListCursors",
                ListCursorsRequest.newBuilder()
                    .setStore(DENSE)
                    .setTimeline(timeline)
                    .setLimit(1_000)
                    .build()),
            entry(
                "CursorService/CountUnread",
                CountUnreadRequest.newBuilder()
                    .setStore(DENSE)
                    .setReader("r".repeat(128))
                    .addAllTimelines(fittingNames)
                    .build()),
            entry("SearchService/SearchMessages", LargestSearches.messages(indexed)),
            entry("SearchService/SearchMeta", LargestSearches.meta()),
            entry("SearchService/Aggregate", LargestSearches.aggregate()),
            entry("SearchService/ParseQuery", LargestSearches.parse()),
            entry("SearchService/DescribeIndexes", LargestSearches.describe()),
            smallest("AccessService/DescribeCaller"),
            entry(
                "AccessService/CreateAccount",
                CreateAccountRequest.newBuilder()
                    .setName(ACCOUNT)
                    .setKind(AccountKind.ACCOUNT_KIND_SERVICE)
                    .addAllGrants(grants())
                    .build()),
            smallest("AccessService/ListAccounts"),
            entry(
                "AccessService/AlterAccount",
                AlterAccountRequest.newBuilder()
                    .setName(ACCOUNT)
                    .addAllRevoke(grants())
                    .addAllGrant(grants())
                    .build()),
            entry(
                "AccessService/DropAccount",
                DropAccountRequest.newBuilder().setName(ACCOUNT).build()),
            // Of no account: a sixth token would be refused as if the node had no room.
            entry(
                "AccessService/CreateToken",
                CreateTokenRequest.newBuilder()
                    .setAccount("none")
                    .setNote("n".repeat(100))
                    .build()),
            entry(
                "AccessService/RevokeToken",
                RevokeTokenRequest.newBuilder().setTokenId("0".repeat(12)).build()),
            entry(
                "AccessService/CreateAccessKey",
                CreateAccessKeyRequest.newBuilder()
                    .setAccount("none")
                    .setNote("n".repeat(100))
                    .build()),
            entry(
                "AccessService/RevokeAccessKey",
                RevokeAccessKeyRequest.newBuilder().setAccessKeyId("tlk" + "0".repeat(16)).build()),
            entry(
                "AccessService/CreateIssuer",
                CreateIssuerRequest.newBuilder().setName(ISSUER).setPolicy(policy()).build()),
            smallest("AccessService/ListIssuers"),
            entry(
                "AccessService/AlterIssuer",
                AlterIssuerRequest.newBuilder().setName(ISSUER).setPolicy(policy()).build()),
            entry(
                "AccessService/RevokeUser",
                RevokeUserRequest.newBuilder().setIssuer(ISSUER).setUser("u".repeat(128)).build()),
            entry(
                "AccessService/DropIssuer", DropIssuerRequest.newBuilder().setName(ISSUER).build()),
            smallest("AccessService/CheckAccess"),
            smallest("AccessService/EnforceAccess"),
            smallest("AdminService/GetNodeStatus"),
            smallest("AdminService/ListNodes"),
            entry(
                "AdminService/ListPartitions",
                ListPartitionsRequest.newBuilder().setStore(DENSE).build()),
            entry(
                "AdminService/ListRanges", ListRangesRequest.newBuilder().setStore(DENSE).build()),
            smallest("AdminService/GetUsage"),
            smallest("AdminService/FlushPartitions"),
            entry(
                "AdminService/TransferLeader",
                TransferLeaderRequest.newBuilder().setPartitionId(1).build()),
            smallest("AdminService/SplitPartition"),
            smallest("AdminService/MergePartitions"),
            smallest("AdminService/MoveReplica"),
            smallest("AdminService/CancelMove"),
            smallest("AdminService/DrainNode"),
            smallest("AdminService/RemoveNode"),
            smallest("AdminService/PlanCluster"),
            smallest("AdminService/GetHealth"),
            smallest("AdminService/GetTraffic"),
            smallest("AdminService/SetBalance"),
            smallest("AdminService/SetHome"),
            smallest("HistoryService/RestoreConversation"),
            smallest("HistoryService/ReadMemberExtras"),
            smallest("SignalService/SendSignal"),
            smallest("SignalService/TailSignals"),
            smallest("AdminService/CompactStore"),
            smallest("AdminService/FinalizeUpgrade"),
            smallest("AdminService/ReloadConfig"),
            smallest("AdminService/ListOperators"),
            smallest("AdminService/ListJobs"),
            smallest("AdminService/CancelJob"),
            smallest("AdminService/GetHeatMap"),
            smallest("AdminService/ListSlowCalls"),
            smallest("AdminService/ListEvents"),
            smallest("AdminService/ListHotTimelines")));
  }

  private static Map.Entry<String, Message> entry(String method, Message request) {
    return Map.entry("tideline.v1." + method, request);
  }

  /** Without content. */
  private static Map.Entry<String, Message> smallest(String method) {
    return entry(method, com.google.protobuf.Empty.getDefaultInstance());
  }

  private static List<Grant> grants() {
    List<Grant> grants = new ArrayList<>();
    for (int i = 0; i < GRANTS; i++) {
      grants.add(
          Grant.newBuilder()
              .setStores("s".repeat(60) + i)
              .addAllRights(
                  List.of(
                      Right.RIGHT_READ, Right.RIGHT_APPEND, Right.RIGHT_EDIT, Right.RIGHT_MANAGE))
              .build());
    }
    return grants;
  }

  /** Of a store that exists: what costs is to read it. */
  private static Message createStore(List<TimelineId> names) {
    return CreateStoreRequest.newBuilder()
        .setName(DENSE)
        .addIdentifierSchema(Wire.field("other", IdentifierType.IDENTIFIER_TYPE_STRING))
        .setInitialPartitions(
            InitialPartitions.newBuilder()
                .addAllSplitPoints(
                    names.stream()
                        .sorted(
                            java.util.Comparator.comparing(id -> id.getFields(0).getStringValue()))
                        .toList()))
        .build();
  }

  /** As many annotations as a store may have, of nearly 32 KiB together. */
  private static Message alterStore() {
    AlterStoreRequest.Builder alter =
        AlterStoreRequest.newBuilder().setName(MANUAL).addUpdateFields("annotations");
    for (int i = 0; i < 16; i++) {
      alter
          .getOptionsBuilder()
          .getAnnotationsBuilder()
          .putValues("note-" + i, ByteString.copyFrom(new byte[2_000]));
    }
    return alter.build();
  }

  /** Four mebibytes of messages with a thousand fields each. */
  private static Message batch() {
    io.tideline.proto.v1.Message message = smallFields(1_000);
    BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore(DENSE);
    int bytes = 0;
    for (int i = 0; bytes + message.getSerializedSize() + 100 < 4 * MEBIBYTE; i++) {
      batch.addItems(
          BatchAppendItem.newBuilder().setTimeline(Wire.id("batch-" + i)).setMessage(message));
      bytes += message.getSerializedSize() + 100;
    }
    return batch.build();
  }

  /** Full in pieces, in entries and in bytes. */
  private static Message load() {
    LoadTimelinesRequest.Builder load = LoadTimelinesRequest.newBuilder().setStore(DENSE);
    io.tideline.proto.v1.Message message = smallFields(35);
    for (int i = 0; i < TIMELINES; i++) {
      TimelinePiece.Builder piece = load.addPiecesBuilder().setTimeline(Wire.id("loaded-" + i));
      for (int id = 1; id <= 10; id++) {
        piece
            .addEntriesBuilder()
            .setSequenceId(id)
            .setKind(EntryKind.ENTRY_KIND_MESSAGE)
            .setMessage(message);
      }
    }
    return load.build();
  }

  private static Message metas(List<TimelineId> timelines) {
    BatchPutMetaRequest.Builder batch = BatchPutMetaRequest.newBuilder().setStore(DENSE);
    timelines.forEach(
        id -> batch.addItemsBuilder().setTimeline(id).setFields(Wire.text("x".repeat(3_500))));
    return batch.build();
  }

  private static CommitCursorsRequest cursors(List<TimelineId> timelines) {
    CommitCursorsRequest.Builder commit = CommitCursorsRequest.newBuilder().setStore(DENSE);
    timelines.forEach(
        id -> commit.addCursors(Cursor.newBuilder().setTimeline(id).setReader("r".repeat(128))));
    return commit.build();
  }

  private static io.tideline.proto.v1.Message smallFields(int count) {
    io.tideline.proto.v1.Message.Builder message = io.tideline.proto.v1.Message.newBuilder();
    for (int i = 0; i < count; i++) {
      message.putFields(Integer.toString(i, 36), Value.newBuilder().setInt64Value(1).build());
    }
    return message.build();
  }

  /** A message of about so many bytes that is one list of the shortest texts. */
  private static io.tideline.proto.v1.Message smallTexts(int bytes) {
    StringList.Builder list = StringList.newBuilder();
    for (int i = 0; i < bytes / 3; i++) {
      list.addValues("t");
    }
    return io.tideline.proto.v1.Message.newBuilder()
        .putFields("l", Value.newBuilder().setStringListValue(list).build())
        .build();
  }

  /** Conditions that none of the {@link #ROWS} meets, each found out by its last character. */
  private static Filter filter() {
    FilterList.Builder any = FilterList.newBuilder();
    Value operand = Wire.string("x".repeat(4_000) + "!");
    for (int i = 0; i < CONDITIONS - 1; i++) {
      any.addFilters(
          Filter.newBuilder()
              .setComparison(
                  Comparison.newBuilder()
                      .setFieldName("text")
                      .setOperator(ComparisonOperator.COMPARISON_OPERATOR_LESS)
                      .setValue(operand)));
    }
    return Filter.newBuilder().setOr(any).build();
  }

  private static Policy policy() {
    Policy.Builder policy = Policy.newBuilder();
    for (int i = 10; i < 42; i++) {
      policy
          .addRulesBuilder()
          .setStore("s".repeat(60) + i)
          .setTimelines(UserTimelines.USER_TIMELINES_MEMBER)
          .setMembershipStore("m".repeat(62));
    }
    return policy.build();
  }
}
