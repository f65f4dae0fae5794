package io.tideline.lab.bench.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.tideline.client.DevicePosition;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A device's tail with state and patches, read without a client, which would hide its sizes. */
record WireTail(String protocol, Supplier<Reply> replies) {
  /** The deadline of a stream, which ends the wait for a message that never comes. */
  private static final Duration LIFE = Duration.ofMinutes(3);

  private static final String DATA = "data: ";

  /**
   * @param bytes without the frames of HTTP and gRPC
   * @param entryIds of each event; 0 if it has no entry
   */
  record Reply(int bytes, List<Long> entryIds, boolean hasMore) {
    boolean isHeartbeat() {
      return entryIds.isEmpty() && !hasMore;
    }
  }

  /** It ends with the channel. */
  static WireTail byGrpc(ManagedChannel channel, String store, String user, DevicePosition from) {
    Iterator<SyncInboxResponse> stream =
        InboxServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(LIFE)
            .tailInbox(
                SyncInboxRequest.newBuilder()
                    .setStore(store)
                    .setUser(IdentifierValue.newBuilder().setStringValue(user))
                    .setPosition(ByteString.copyFrom(from.toBytes()))
                    .setWithState(true)
                    .setPositionPatches(true)
                    .build());
    return new WireTail("grpc", () -> replyOf(stream.next()));
  }

  private static Reply replyOf(SyncInboxResponse reply) {
    return new Reply(
        reply.getSerializedSize(),
        reply.getEventsList().stream().map(event -> event.getEntry().getSequenceId()).toList(),
        reply.getHasMore());
  }

  /** As server-sent events. It ends with the client. */
  static WireTail byHttp(
      HttpClient http, String endpoint, String store, String user, DevicePosition from)
      throws IOException, InterruptedException {
    ObjectNode body =
        Json.object()
            .put("store", store)
            .put("position", from.toBytes())
            .put("withState", true)
            .put("positionPatches", true);
    body.putObject("user").put("stringValue", user);
    String method = InboxServiceGrpc.getTailInboxMethod().getFullMethodName();
    HttpResponse<Stream<String>> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://" + endpoint + "/" + method))
                .header("Content-Type", "application/json")
                .header("Accept", "text/event-stream")
                .header("Connect-Timeout-Ms", Long.toString(LIFE.toMillis()))
                .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
                .build(),
            HttpResponse.BodyHandlers.ofLines());
    if (response.statusCode() != 200) {
      throw new WrongAnswerException("the tail of %s failed: %s", user, response.body().toList());
    }
    Iterator<String> lines = response.body().filter(line -> line.startsWith(DATA)).iterator();
    return new WireTail("sse", () -> parse(lines.next()));
  }

  private static Reply parse(String line) {
    ObjectNode json = Json.parseObject(line.substring(DATA.length()));
    if (json.has("code")) {
      throw new WrongAnswerException("a tail ended with %s", json);
    }
    return new Reply(
        (line + "\n\n").getBytes(StandardCharsets.UTF_8).length,
        Json.objects(json, "events").map(event -> event.at("/entry/sequenceId").asLong()).toList(),
        json.path("hasMore").asBoolean());
  }

  /** Passes over all other replies. */
  Reply await(Predicate<Reply> wanted) {
    return Stream.generate(replies).filter(wanted).findFirst().orElseThrow();
  }
}
