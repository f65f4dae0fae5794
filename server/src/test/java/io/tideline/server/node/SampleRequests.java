package io.tideline.server.node;

/**
 * A request as JSON for each method, in an order in which all succeed. Tests that call every method
 * take them from here, so a new method needs one line.
 *
 * <p>$N is the name of a store with an index of the number "n", and $S the field that names it. $D
 * names a store with delivery and a change stream. $T is a timeline, $I its identifier, $U a user,
 * $M a message, and $V a value.
 *
 * <p>A {@link SampleDialogue} also knows these: $P is a prefix of names, $X the partitions of a new
 * store, $W the same for identifiers of two fields, and {@code <Method.a.0.b>} that field of the
 * method's last reply.
 */
public final class SampleRequests {
  public static final String OF_TIMELINES =
      """
      Append {$S,$T,"message":$M,"messageKey":"k"}
      Append {$S,$T,"message":$M,"messageKey":"k"}
      BatchAppend {$S,"items":[{$T,"message":$M},{$T,"message":$M},{$T,"message":$M,"expectedLastSequenceId":99}]}
      Update {$S,$T,"sequenceId":1,"setFields":{"more":{"boolValue":false}},"announce":true}
      Recall {$S,$T,"sequenceId":2}
      Get {$S,$T,"sequenceId":1}
      Scan {$S,$T,"direction":"SCAN_DIRECTION_BACKWARD"}
      Scan {$S,$T,"limit":1,"projection":{"fieldNames":["text"]}}
      Latest {$S,"timelines":[$I]}
      Heads {$S,"timelines":[$I]}
      ListTimelines {$S}
      ListConversations {$S,"named":{"timelines":[$I]},"reader":"ana","meta":{}}
      Sync {$S,"positions":[{$T,"afterSequenceId":1}]}
      BatchRead {$S,"reads":[{"scan":{$S,$T}},{"sync":{$S,"positions":[{$T}]}}]}
      Tail {$S,"positions":[{$T}]}
      PutMeta {$S,$T,"fields":$M}
      UpdateMeta {$S,$T,"removeFields":["text"]}
      BatchPutMeta {$S,"items":[{$T,"fields":$M,"mustNotExist":true}],"requestId":"b"}
      BatchGetMeta {$S,"timelines":[$I]}
      CheckDelivery {$S,$T,"user":$I,"inboxStore":$N,"conversationFields":["c"],"sequenceIdField":"n"}
      GetMeta {$S,$T}
      ListMeta {$S}
      SearchMessages {$S}
      SearchMeta {$S}
      Aggregate {$S,"metrics":[{"function":"METRIC_FUNCTION_MAX","field":"n"}]}
      ParseQuery {$S,"text":"n:[1 TO 5} OR time:>now-1d","nowMs":"1800000000000"}
      FanOut {"messageKey":"f","message":$M,"inboxStore":$N,"inboxes":[$I]}
      CommitCursors {$S,"cursors":[{$T,"reader":"ana","sequenceId":1}]}
      RemoveCursors {$S,"reader":"bob","allTimelines":true}
      SetCursors {$S,"cursors":[{$T,"reader":"ana","sequenceId":1}],"requestId":"s"}
      TailCursors {$S,"timelines":[$I]}
      GetCursors {$S,"reader":"ana","timelines":[$I]}
      ListCursors {$S,$T}
      CountUnread {$S,"reader":"ana","timelines":[$I]}
      Delete {$S,$T,"sequenceId":3}
      Trim {$S,$T,"throughSequenceId":1}
      DeleteMeta {$S,$T}
      DeleteTimeline {$S,$T}
      """;

  public static final String OF_CONVERSATIONS =
      """
      ChangeMembers {$D,$T,"join":[$U],"message":$M}
      Append {$D,$T,"memberMessage":{"sender":$U,"message":$M}}
      ChangeConversation {$D,$T,"guard":{"user":$U},"members":[{"user":$U,"operations":{"role":{"set":$V}}}],"meta":{"title":{"set":$V}},"update":{"sequenceId":2,"operations":{"text":{"set":$V}},"keepEarlier":1},"message":$M}
      ChangeConversation {$D,$T,"guard":{"user":$U},"update":{"sequenceId":2,"reaction":{"kind":"like"}}}
      ListReactions {$D,$T,"user":$U,"sequenceId":2}
      SetConversationTtl {$D,$T,"ttlMs":86400000}
      SetMessageTimer {$D,$T,"timerMs":7200000}
      Append {$D,$T,"expiringMessage":{"memberMessage":{"sender":$U,"message":$M},"ttlMs":3600000}}
      HideMessages {$D,$T,"user":$U,"sequenceIds":[1]}
      ForgetConversation {$D,$T,"user":{"stringValue":"stranger"}}
      SendSignal {$D,$T,"user":$U,"name":"typing","clear":true}
      TailSignals {$D,"timelines":[$I],"user":$U}
      AwaitDelivery {$D,$T}
      ListMembers {$D,$T}
      UpdateMember {$D,$T,"user":$U,"operations":{"nickname":{"set":$V}}}
      QueryMembers {$D,$T}
      ListConversationTtls {$D}
      SyncInbox {$D,"user":$U}
      TailInbox {$D,"user":$U}
      ReadHistory {$D,$T,"user":$U}
      ReadHistory {$D,$T,"user":$U,"aroundSequenceId":2}
      ChangeConversation {$D,$T,"ban":[{"stringValue":"eve"}],"guard":{"targetFilter":{"not":{"exists":"role"}}}}
      QueryMembers {$D,$T,"banned":true}
      ReadMemberExtras {$D}
      ReadFeed {$D,"user":$U}
      ListUserConversations {$D,"user":$U,"counts":{"texts":{"exists":"text"}}}
      TotalUnread {$D,"user":$U}
      TotalUnread {$D,"user":$U,"asDelivered":true}
      ReadChanges {$D,"start":"CHANGE_START_SNAPSHOT","limit":1}
      LeaseShares {$D,"consumer":"push","worker":"w","start":"CHANGE_START_NOW"}
      AlterConsumer {$D,"consumer":"push","owner":""}
      RestoreConversation {$D,$T}
      """;

  /** Creates the store $N, and uses it. */
  public static final String OF_A_STORE =
      """
      CreateStore {"name":$N,"identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"messageIndex":{"fields":[{"name":"n","type":"INDEX_FIELD_TYPE_LONG"}]},"metaIndex":{"fields":[{"name":"n","type":"INDEX_FIELD_TYPE_LONG"}]}},$X}
      DescribeStore {"name":$N}
      DescribeIndexes {$S}
      ListStores {}
      """
          + OF_TIMELINES
          + """
      AlterStore {"name":$N,"options":{"ttlMs":86400000},"updateFields":["ttl_ms"]}
      LoadTimelines {$S,"pieces":[{"timeline":$I,"head":{"exists":true,"lastSequenceId":99}}]}
      Erase {$S,"timelines":[$I]}
      """;

  /** After {@link #OF_A_STORE}. It purges $N, and leaves the store $O. */
  public static final String OF_PARTITIONS =
      """
      FlushPartitions {"partitionId":<CreateStore.partitions.0.partition_id>}
      SplitPartition {"partitionId":<CreateStore.partitions.0.partition_id>,"splitPoint":$I}
      DropStore {"name":$N}
      CreateStore {"name":$O,"identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"sequenceMode":"SEQUENCE_MODE_MANUAL"},"initialPartitions":{"splitPoints":[$I]}}
      Put {"store":$O,$T,"sequenceId":-7,"message":$M}
      MergePartitions {"leftPartitionId":<CreateStore.partitions.0.partition_id>,"rightPartitionId":<CreateStore.partitions.1.partition_id>}
      EstimateRemoval {"name":$O,"options":{"retentionMaxEntries":1}}
      DropStore {"name":$O}
      RecoverStore {"name":$O}
      PurgeStore {"name":$N}
      """;

  /** Creates the stores of $D, uses them, and erases $U. */
  public static final String OF_A_MESSENGER =
      """
      CreateStore {"name":"$P_in","identifierSchema":[{"name":"u","type":"IDENTIFIER_TYPE_STRING"}],$X}
      CreateStore {"name":"$P_of","identifierSchema":[{"name":"u","type":"IDENTIFIER_TYPE_STRING"},{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],$W}
      CreateStore {"name":"$P_chat","identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"messageIndex":{"fields":[{"name":"text","type":"INDEX_FIELD_TYPE_TEXT"}]},"changes":{"retentionMs":3600000},"delivery":{"inboxStore":"$P_in","membershipStore":"$P_of"}},$X}
      DescribeBacklog {$D}
      AdoptMembers {$D}
      """
          + OF_CONVERSATIONS
          + """
      ListConsumers {$D}
      DeleteConsumer {$D,"consumer":"push"}
      EraseUser {$D,"user":$U,"requestId":$N}
      """;

  /** $N also names an account and an issuer here, and $K is a public key. */
  public static final String OF_ACCESS =
      """
      DescribeCaller {}
      CreateAccount {"name":$N,"kind":"ACCOUNT_KIND_PERSON","grants":[{"stores":"im_*","rights":["RIGHT_READ","RIGHT_EDIT"]}],"limits":{"tails":0}}
      AlterAccount {"name":$N,"grant":[{"rights":["RIGHT_MONITOR"]}],"limits":{"bytesPerSecond":1099511627776}}
      CreateToken {"account":$N,"note":"天气"}
      CreateAccessKey {"account":$N,"note":"天气"}
      ListAccounts {}
      RevokeAccessKey {"accessKeyId":"<CreateAccessKey.info.access_key_id>"}
      RevokeToken {"tokenId":"<CreateToken.info.token_id>"}
      DropAccount {"name":$N}
      EnforceAccess {"enforce":true}
      CheckAccess {}
      CreateIssuer {"name":$N,"keys":[{"keyId":"1","publicKeyPem":$K}],"policy":{"rules":[{$S,"timelines":"USER_TIMELINES_OWN","commitCursors":true}]}}
      AlterIssuer {"name":$N,"removeKeyIds":["1"],"addKeys":[{"keyId":"2","publicKeyPem":$K}],"ttlMaxMs":2592000000}
      RevokeUser {"issuer":$N,"user":"ana"}
      ListIssuers {}
      DropIssuer {"name":$N}
      """;

  private SampleRequests() {}
}
