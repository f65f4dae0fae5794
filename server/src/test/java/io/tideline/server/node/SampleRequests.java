package io.tideline.server.node;

/**
 * A request as JSON for each method about content, in an order in which all succeed. Tests that
 * call every method take them from here, so a new method needs one line.
 *
 * <p>$N is the name of a store with an index of the number "n", and $S the field that names it. $D
 * names a store with delivery and a change stream. $T is a timeline, $I its identifier, $U a user,
 * $M a message, and $V a value.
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
      CheckDelivery {$S,$T,"user":$I,"inboxStore":$N,"conversationFields":["c"],"matchFields":["text"]}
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
      AwaitDelivery {$D,$T}
      ListMembers {$D,$T}
      UpdateMember {$D,$T,"user":$U,"operations":{"nickname":{"set":$V}}}
      QueryMembers {$D,$T}
      ListConversationTtls {$D}
      SyncInbox {$D,"user":$U}
      TailInbox {$D,"user":$U}
      ReadHistory {$D,$T,"user":$U}
      ReadHistory {$D,$T,"user":$U,"aroundSequenceId":2}
      ReadFeed {$D,"user":$U}
      ListUserConversations {$D,"user":$U,"counts":{"texts":{"exists":"text"}}}
      TotalUnread {$D,"user":$U}
      TotalUnread {$D,"user":$U,"asDelivered":true}
      ReadChanges {$D,"start":"CHANGE_START_SNAPSHOT","limit":1}
      LeaseShares {$D,"consumer":"push","worker":"w","start":"CHANGE_START_NOW"}
      AlterConsumer {$D,"consumer":"push","owner":""}
      RestoreConversation {$D,$T}
      """;

  private SampleRequests() {}
}
