package io.tideline.lab.bench.messenger;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Turn;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.UUID;

/** JSON over HTTP/1.1 to one node, by the JDK's client. */
final class HttpPath implements ClientPath {
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String endpoint;
  private final String store;
  private final Callers threads;

  HttpPath(String endpoint, String store, Callers threads) {
    this.endpoint = endpoint;
    this.store = store;
    this.threads = threads;
  }

  @Override
  public Done run(Call call, int callers, List<Item> items) throws InterruptedException {
    return ClientPath.runHere(threads, callers, items, item -> answer(call, item));
  }

  private List<String> answer(Call call, Item item) {
    ObjectNode body = Json.object().put("store", store);
    return switch (call) {
      case SEND -> {
        body.put("messageKey", UUID.randomUUID().toString()).set("timeline", timeline(item));
        ObjectNode message = body.putObject("memberMessage").set("sender", string(item.user()));
        message
            .putObject("message")
            .putObject("fields")
            .set(Conversations.TEXT, string(item.text()));
        yield List.of(post("TimelineService/Append", body).path("sequenceId").asText());
      }
      case MARK -> {
        ObjectNode cursor = body.putArray("cursors").addObject().set("timeline", timeline(item));
        cursor.put("reader", item.user()).put("sequenceId", item.id());
        JsonNode reply = post("CursorService/CommitCursors", body);
        yield List.of(reply.at("/results/0/cursor/sequenceId").asText());
      }
      case SYNC, PAGE -> {
        body.put("position", item.position())
            .put("limit", PAGE_SIZE)
            .set("user", string(item.user()));
        yield texts(post("InboxService/SyncInbox", body), "events", "entry");
      }
      case LIST -> {
        body.put("asDelivered", true).put("fromInbox", true).set("user", string(item.user()));
        yield texts(
            post("UserService/ListUserConversations", body), "conversations", "lastMessage");
      }
      case SEARCH -> {
        body.set("user", string(item.user()));
        ObjectNode query = body.putObject("query").putObject("searchBox");
        query.put("field", Conversations.TEXT).put("text", item.text());
        yield texts(post("SearchService/SearchMessages", body), "hits", "entry");
      }
    };
  }

  private static ObjectNode string(String value) {
    return Json.object().put("stringValue", value);
  }

  private static ObjectNode timeline(Item item) {
    ObjectNode timeline = Json.object();
    timeline.putArray("fields").add(string(item.conversation()));
    return timeline;
  }

  private static List<String> texts(ObjectNode reply, String rows, String entry) {
    return Json.objects(reply, rows)
        .map(row -> row.path(entry).at("/message/fields/text/stringValue").asText())
        .toList();
  }

  private ObjectNode post(String method, ObjectNode body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + endpoint + "/tideline.v1." + method))
            .header("Content-Type", "application/json")
            .header("Connect-Timeout-Ms", Long.toString(Turn.CALL_MAX.toMillis()))
            .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
            .build();
    try {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new WrongAnswerException("%s failed: %s", method, response.body());
      }
      return Json.parseObject(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the benchmark ends", e);
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
