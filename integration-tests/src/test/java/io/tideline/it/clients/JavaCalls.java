package io.tideline.it.clients;

import static io.tideline.it.clients.JavaValues.allEqual;
import static io.tideline.it.clients.JavaValues.identifier;
import static io.tideline.it.clients.JavaValues.identifiers;
import static io.tideline.it.clients.JavaValues.message;
import static io.tideline.it.clients.JavaValues.prefix;
import static io.tideline.it.clients.JavaValues.store;
import static io.tideline.it.clients.JavaValues.strings;
import static io.tideline.it.clients.JavaValues.timeline;
import static io.tideline.it.clients.JavaValues.toJson;
import static io.tideline.it.clients.JavaValues.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.AppendResult;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.CursorRemoval;
import io.tideline.client.EntryUpdate;
import io.tideline.client.EntryUpdateResult;
import io.tideline.client.FanOut;
import io.tideline.client.FanOutResult;
import io.tideline.client.FieldOperation;
import io.tideline.client.Filter;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaListSpec;
import io.tideline.client.MetaPutResult;
import io.tideline.client.MetaUpdate;
import io.tideline.client.MetaUpdateResult;
import io.tideline.client.Projection;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/** The calls of {@link JavaDriver} that keep no state. */
final class JavaCalls {

  private static final JsonNode NOTHING = NullNode.getInstance();
  private static final Map<String, Function<JsonNode, FieldOperation>> OPERATIONS =
      Map.of(
          "setIfAbsent",
              operand ->
                  JavaValues.json(operand)
                      .<FieldOperation>map(FieldOperation.SetJsonIfAbsent::new)
                      .orElseGet(() -> new FieldOperation.SetIfAbsent(value(operand))),
          "add", operand -> new FieldOperation.Increment(value(operand)),
          "addToSet", operand -> new FieldOperation.AddToSet(strings(operand)),
          "removeFromSet", operand -> new FieldOperation.RemoveFromSet(strings(operand)));

  private final TidelineClient client;

  JavaCalls(TidelineClient client) {
    this.client = client;
  }

  JsonNode result(JsonNode request) {
    String op = request.required("op").asText();
    long id = request.path("id").asLong();
    String reader = request.path("reader").asText();
    return switch (op) {
      case "createStore" -> createStore(request);
      case "append" -> append(request);
      case "put" -> nothing(client.put(timeline(request), id, message(request.get("message"))));
      case "trim" -> nothing(client.trim(timeline(request), id));
      case "fanOut" -> fanOut(request);
      case "get" -> toJson(client.get(timeline(request), id).orElse(null));
      case "scan" -> scan(request);
      case "update" -> update(request);
      case "recall" ->
          nothing(client.recall(timeline(request), id, request.path("announce").asBoolean()));
      case "tryRecall" ->
          BooleanNode.valueOf(client.tryRecall(timeline(request), id, false).changed());
      case "tryDelete" ->
          BooleanNode.valueOf(client.tryDelete(timeline(request), id, false).changed());
      case "putMeta" ->
          nothing(client.meta().put(timeline(request), message(request.get("fields"))));
      case "getMeta" -> fieldsOf(client.meta().get(timeline(request)));
      case "updateMeta" -> updateMeta(request);
      case "listMeta" -> listMeta(request);
      case "putMetas" -> putMetas(request);
      case "getMetas" ->
          Trees.array(
              client.meta().getAll(store(request), identifiers(request.get("timelines"))),
              result -> fieldsOf(result.orThrow()));
      case "commit" ->
          LongNode.valueOf(client.cursors().commit(timeline(request), reader, id).sequenceId());
      case "setCursor" ->
          LongNode.valueOf(client.cursors().set(timeline(request), reader, id).sequenceId());
      case "removeCursors" -> {
        CursorRemoval removal =
            request.has("timelines")
                ? CursorRemoval.of(store(request), reader, identifiers(request.get("timelines")))
                : CursorRemoval.everywhere(store(request), reader);
        yield LongNode.valueOf(client.cursors().remove(removal.withDevices()));
      }
      case "conversations" -> conversations(request);
      case "search" -> search(request);
      default -> throw new UnsupportedOperationException("no call " + op);
    };
  }

  private static JsonNode nothing(Object unusedResult) {
    return NOTHING;
  }

  private JsonNode createStore(JsonNode request) {
    StoreSpec.Builder spec = StoreSpec.builder(store(request));
    return nothing(
        client.stores().create(spec.identifierField("name", IdentifierType.STRING).build()));
  }

  private JsonNode append(JsonNode request) {
    AppendItem item = AppendItem.of(timeline(request), message(request.get("message")));
    if (request.has("key")) {
      item = item.withMessageKey(request.get("key").asText());
    }
    if (request.has("expectedLastId")) {
      item = item.withExpectedLastSequenceId(request.get("expectedLastId").asLong());
    }
    if (request.has("time")) {
      item = item.withAppendTime(Instant.parse(request.get("time").asText()));
    }
    AppendResult result = client.append(item);
    return Trees.object().put("id", result.sequenceId()).put("duplicate", result.duplicate());
  }

  private JsonNode fanOut(JsonNode request) {
    FanOut.Builder fanOut =
        FanOut.builder(message(request.get("message")))
            .inboxes(store(request), identifiers(request.get("inboxes")));
    if (request.has("key")) {
      fanOut.messageKey(request.get("key").asText());
    }
    if (request.has("conversation")) {
      fanOut.conversation(timeline(request.get("conversation")));
    }
    FanOutResult result = client.fanOut(fanOut.build()).orThrow();
    ObjectNode ids = Trees.object();
    ids.set("conversation", result.conversation().map(JavaCalls::idOf).orElse(NOTHING));
    return ids.set("inboxes", Trees.array(result.inboxes(), JavaCalls::idOf));
  }

  private static JsonNode idOf(AppendOutcome outcome) {
    return LongNode.valueOf(outcome.orThrow().sequenceId());
  }

  private JsonNode scan(JsonNode request) {
    ScanSpec.Builder spec = ScanSpec.builder(timeline(request));
    if (request.path("backward").asBoolean()) {
      spec.backward();
    }
    if (request.has("from")) {
      spec.from(request.get("from").asLong());
    }
    if (request.has("limit")) {
      spec.limit(request.get("limit").asLong());
    }
    if (request.has("pageSize")) {
      spec.pageSize(request.get("pageSize").asInt());
    }
    if (request.has("where")) {
      spec.where(allEqual(request.get("where")));
    }
    return Trees.array(client.scan(spec.build()), JavaValues::toJson);
  }

  /** Gives the changes of a request to a builder of either kind of update. */
  private static void changes(
      JsonNode request,
      Consumer<Message> set,
      Consumer<String> remove,
      BiConsumer<String, FieldOperation> apply) {
    set.accept(message(request.path("set")));
    strings(request.path("remove")).forEach(remove);
    OPERATIONS.forEach(
        (kind, operation) ->
            request
                .path(kind)
                .forEachEntry((name, operand) -> apply.accept(name, operation.apply(operand))));
  }

  private JsonNode update(JsonNode request) {
    EntryUpdate.Builder update = EntryUpdate.builder();
    changes(request, update::setAll, update::remove, update::apply);
    if (request.path("announce").asBoolean()) {
      update.announced();
    }
    EntryUpdateResult result =
        client.updateAndGet(timeline(request), request.get("id").asLong(), update.build());
    return Trees.object().put("revision", result.revision()).set("values", toJson(result.values()));
  }

  private JsonNode updateMeta(JsonNode request) {
    MetaUpdate.Builder update = MetaUpdate.builder();
    changes(request, update::setAll, update::remove, update::apply);
    if (request.path("create").asBoolean()) {
      update.createIfAbsent();
    }
    MetaUpdateResult result = client.meta().updateAndGet(timeline(request), update.build());
    return Trees.object().put("revision", result.revision()).set("values", toJson(result.values()));
  }

  private static JsonNode fieldsOf(Optional<Meta> meta) {
    return meta.map(it -> toJson(it.fields())).orElse(NOTHING);
  }

  private JsonNode listMeta(JsonNode request) {
    MetaListSpec spec = MetaListSpec.of(store(request)).withPrefix(prefix(request.get("prefix")));
    if (request.has("pageSize")) {
      spec = spec.withPageSize(request.get("pageSize").asInt());
    }
    return Trees.array(
        client.meta().list(spec),
        meta ->
            Trees.object()
                .<ObjectNode>set("timeline", toJson(meta.timeline().identifier()))
                .set("fields", toJson(meta.fields())));
  }

  private JsonNode putMetas(JsonNode request) {
    MetaBatch.Builder batch = MetaBatch.builder(store(request));
    for (JsonNode item : request.get("items")) {
      batch.put(identifier(item.get("timeline")), message(item.get("fields")));
    }
    client.meta().putAll(batch.build()).forEach(MetaPutResult::orThrow);
    return NOTHING;
  }

  private JsonNode conversations(JsonNode request) {
    ConversationListSpec spec = selection(request).withReader(request.get("reader").asText());
    if (request.has("notFrom")) {
      JsonNode own = request.get("notFrom");
      spec =
          spec.unreadWhere(
              Filter.not(Filter.equal(own.get("field").asText(), value(own.get("value")))));
    }
    if (request.has("where")) {
      spec = spec.whereMessage(allEqual(request.get("where")));
    }
    if (request.has("unreadLimit")) {
      spec = spec.withUnreadLimit(request.get("unreadLimit").asInt());
    }
    if (request.has("meta")) {
      spec = spec.withMeta(Projection.of(strings(request.get("meta")).toArray(String[]::new)));
    }
    if (request.has("pageSize")) {
      spec = spec.withPageSize(request.get("pageSize").asInt());
    }
    return Trees.array(client.conversations(spec), one -> rowOf(one.orThrow()));
  }

  private static ConversationListSpec selection(JsonNode request) {
    if (request.has("timelines")) {
      return ConversationListSpec.named(store(request), identifiers(request.get("timelines")));
    }
    if (request.has("prefix")) {
      return ConversationListSpec.prefix(store(request), prefix(request.get("prefix")));
    }
    JsonNode memberships = request.required("memberships");
    return ConversationListSpec.memberships(
        store(request), store(memberships), prefix(memberships.get("prefix")));
  }

  private static JsonNode rowOf(Conversation conversation) {
    ObjectNode row = Trees.object();
    row.set("timeline", toJson(conversation.timeline().identifier()));
    row.set("last", toJson(conversation.lastMessage()));
    row.set("meta", toJson(conversation.meta()));
    return row.put("unread", conversation.unreadCount()).put("capped", conversation.unreadCapped());
  }

  private JsonNode search(JsonNode request) {
    Query query = Query.searchBox(request.get("field").asText(), request.get("text").asText());
    SearchSpec.Builder spec =
        SearchSpec.builder(store(request), query)
            .scope(SearchScope.timelines(identifiers(request.get("timelines"))));
    if (request.has("pageSize")) {
      spec.limit(request.get("pageSize").asInt());
    }
    return Trees.array(
        client.search().allMessages(spec.build()),
        hit -> toJson(hit.timeline().identifier(), hit.entry()));
  }
}
