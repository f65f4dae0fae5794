package io.tideline.server.formats;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.proto.v1.SyncInboxResponse;
import java.io.IOException;
import java.util.List;

/** The part of an archive with members, inboxes, a change stream, and the positions of readers. */
final class ArchivedMessenger {
  private static final String FIELD =
      "identifier_schema { name: '?' type: IDENTIFIER_TYPE_STRING } ";
  private static final String FREEZE = "FREEZE prepared_time_ms: " + Long.MAX_VALUE;
  private static final String AT = "store: 'chat' timeline { fields { string_value: '?' } } ";
  private static final String TEXT =
      "message { fields { key: 'text' value { string_value: 'hi' } } } ";
  private static final String RECORD =
      "store: 'chat_of' timeline { fields { string_value: '?' } fields { string_value: '?' } } ";
  private static final String STEP =
      AT
          + "request_id: 'step' guard { user { string_value: 'ana' } meta_filter { exists: 'title' } }"
          + " members { user { string_value: 'ana' } operations { key: 'role' value { set { bool_value: true } } } }"
          + " update { sequence_id: 2 keep_earlier: 1 operations { key: 'text' value { set { string_value: 'again' } } } }";
  private static final String SYNC = "store: 'chat' user { string_value: '?' } position: '?'";

  /** Makes a call, with the values in the place of its question marks. */
  interface Calls {
    Message call(String method, String request, Object... values) throws IOException;
  }

  private final Calls node;
  private ByteString devicePosition = ByteString.EMPTY;
  private ByteString statePosition = ByteString.EMPTY;
  private ByteString streamPosition = ByteString.EMPTY;

  ArchivedMessenger(Calls node) {
    this.node = node;
  }

  void create() throws IOException {
    node.call("CreateStore", "name: 'chat_in' " + FIELD, "user");
    node.call("CreateStore", "name: 'chat_of' " + FIELD + FIELD, "user", "conversation");
    node.call(
        "CreateStore",
        "name: 'chat' options { rules { meta_filter { not { exists: 'locked' } } } changes { retention_ms: 86400000 } delivery { inbox_store: 'chat_in' membership_store: 'chat_of' } } "
            + FIELD,
        "conversation");
    streamPosition =
        ((ReadChangesResponse) node.call("ReadChanges", "store: 'chat' start: CHANGE_START_NOW"))
            .getPosition();
  }

  void write(String conversation) throws IOException {
    join(conversation);
    node.call("SetConversationTtl", AT + "ttl_ms: 86400000", conversation);
    send(conversation, "first");
    devicePosition = ((SyncInboxResponse) node.call("SyncInbox", SYNC, "ana", "")).getPosition();
    node.call(
        "PutMeta",
        AT + "fields { fields { key: 'title' value { string_value: 'kept' } } }",
        conversation);
    node.call(
        "PutMeta",
        RECORD + "fields { fields { key: 'muted' value { bool_value: true } } }",
        "eve",
        conversation);
    node.call("DeleteMeta", RECORD, "ana", conversation);
    node.call("DeleteTimeline", RECORD, "bob", conversation);
    node.call(
        "UpdateMember",
        AT
            + "user { string_value: 'bob' } operations { key: 'muted' value { set { bool_value: true } } }",
        conversation);
    node.call("ChangeMembers", AT + "remove { string_value: 'bob' }", conversation);
    node.call(
        "Update",
        AT + "sequence_id: 2 set_fields { key: 'text' value { string_value: 'edited' } }",
        conversation);
    for (String operation : List.of("add_to_set", "remove_from_set")) {
      node.call(
          "Update",
          AT + "sequence_id: 2 operations { key: 'files' value { ? { values: 'a' } } }",
          conversation,
          operation);
    }
    node.call("SetMessageTimer", AT + "timer_ms: 43200000", conversation);
    node.call("HideMessages", AT + "user { string_value: 'ana' } sequence_ids: 1", conversation);
    node.call("ChangeMembers", AT + "join { string_value: 'cy' }", conversation);
    node.call("ChangeMembers", AT + "remove { string_value: 'cy' }", conversation);
    node.call("ForgetConversation", AT + "user { string_value: 'cy' }", conversation);
    node.call(
        "CommitCursors",
        "store: 'chat' cursors { timeline { fields { string_value: '?' } } reader: 'ana' sequence_id: 2 }",
        conversation);
    send(conversation, "second");
    takeSteps(conversation);
    statePosition =
        ((SyncInboxResponse) node.call("SyncInbox", SYNC + " with_state: true limit: 2", "ana", ""))
            .getPosition();
    node.call(
        "LeaseShares",
        "store: 'chat' consumer: '?' worker: 'w' start: CHANGE_START_NOW",
        conversation);
    node.call(
        "AlterConsumer",
        "store: 'chat' consumer: '?' owner: 'app' skip { kind: CHANGE_EVENT_KIND_APPENDED sequence_id: 1 timeline { fields { string_value: '?' } } }",
        conversation,
        conversation);
    join(conversation + "-listed");
    node.call(
        "PutMeta",
        AT + "fields { fields { key: 'title' value { string_value: 'copied' } } }",
        conversation + "-listed");
    send(conversation + "-listed", "previewed");
    restoreInPlace(conversation + "-restored", FREEZE, "CLEAR", "FINISH");
    restoreInPlace(conversation + "-frozen", FREEZE);
  }

  private void restoreInPlace(String conversation, String... steps) throws IOException {
    join(conversation);
    send(conversation, "undone");
    for (String step : steps) {
      await()
          .pollInSameThread()
          .ignoreExceptionsMatching(
              e -> String.valueOf(e.getMessage()).contains("wait for delivery"))
          .untilAsserted(
              () -> node.call("RestoreConversation", AT + "step: STEP_" + step, conversation));
    }
  }

  private void takeSteps(String conversation) throws IOException {
    node.call("ChangeConversation", STEP, conversation);
    for (String user : List.of("ana", "bob", "cy", "eve")) {
      node.call(
          "ChangeConversation",
          AT + "update { sequence_id: 2 reaction { kind: 'like' user { string_value: '?' } } }",
          conversation,
          user);
    }
    node.call("ChangeMembers", AT + "join { string_value: 'dora' }", conversation + "-closed");
    node.call(
        "ChangeConversation",
        AT
            + "ban { string_value: 'mal' } guard { ignore_rules: true target_filter { not { exists: 'role' } } }"
            + " update { sequence_id: 1 operations { key: 'replies' value { increment { int64_value: 1 } } } }",
        conversation);
    node.call(
        "LoadTimelines",
        "store: 'chat' pieces { timeline { fields { string_value: '?' } } erased_bans { key: '0123456789abcdef' hashes: 7 } }",
        conversation);
    join(conversation + "-purged");
    node.call(
        "ChangeConversation",
        AT
            + "update { sequence_id: 1 keep_earlier: 1 operations { key: 'text' value { set { string_value: 'new' } } } }",
        conversation + "-purged");
    node.call("ChangeConversation", AT + "ban { string_value: 'bob' }", conversation + "-purged");
    node.call(
        "ChangeConversation",
        AT + "update { sequence_id: 1 purge_earlier: true }",
        conversation + "-purged");
    node.call("AwaitDelivery", AT, conversation + "-purged");
    node.call("ChangeConversation", AT + "ending: ENDING_CLOSE", conversation + "-closed");
    node.call("AwaitDelivery", AT, conversation);
  }

  void askAndWriteOn(List<String> conversations) throws IOException {
    node.call("ReadChanges", "store: 'chat' position: '?'", TextFormat.escapeBytes(streamPosition));
    node.call("ListMeta", "store: 'chat_of'");
    node.call("ListConversationTtls", "store: 'chat' with_timers: true");
    node.call("ListUserConversations", "store: 'chat' user { string_value: 'bob' }");
    node.call(
        "ListUserConversations", "store: 'chat' user { string_value: 'bob' } from_inbox: true");
    for (String user : List.of("ana", "cy")) {
      node.call(
          "ListUserConversations",
          "store: 'chat' user { string_value: '?' } limit: 1 as_delivered: true",
          user);
    }
    node.call(
        "SyncInbox",
        SYNC + " with_state: true limit: 2",
        "ana",
        TextFormat.escapeBytes(statePosition));
    for (String conversation : conversations) {
      join(conversation);
      node.call("ListMembers", AT, conversation);
      node.call("ListMembers", AT, conversation + "-closed");
      node.call("ListMembers", AT, conversation + "-restored");
      node.call("Scan", AT, conversation + "-restored");
      node.call("RestoreConversation", AT, conversation + "-frozen");
      node.call("RestoreConversation", AT + "step: STEP_FINISH", conversation + "-frozen");
      node.call("ChangeConversation", STEP, conversation);
      node.call("QueryMembers", AT, conversation);
      node.call("QueryMembers", AT + "banned: true", conversation);
      node.call("ReadHistory", AT + "user { string_value: 'bob' }", conversation);
      node.call(
          "ReadMemberExtras",
          "store: 'chat_of' timelines { fields { string_value: 'bob' } fields { string_value: '?' } }",
          conversation + "-purged");
      node.call("ListReactions", AT, conversation);
      node.call("ReadHistory", AT + "user { string_value: 'ana' }", conversation);
      node.call("DeleteConsumer", "store: 'chat' consumer: '?'", conversation);
      send(conversation, "third");
    }
    node.call("Scan", "store: 'chat_in' timeline { fields { string_value: 'ana' } }");
    node.call("SyncInbox", SYNC, "ana", TextFormat.escapeBytes(devicePosition));
    node.call("SyncInbox", SYNC, "bob", "");
  }

  private void join(String conversation) throws IOException {
    node.call(
        "ChangeMembers",
        AT + TEXT + "join { string_value: 'ana' } join { string_value: 'bob' } request_id: 'join'",
        conversation);
  }

  private void send(String conversation, String key) throws IOException {
    node.call(
        "Append",
        AT + "member_message { sender { string_value: 'ana' } ? } message_key: '?'",
        conversation,
        TEXT,
        key);
    node.call("AwaitDelivery", AT, conversation);
  }
}
