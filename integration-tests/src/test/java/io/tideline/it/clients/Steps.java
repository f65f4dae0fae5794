package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.tideline.client.access.Role;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Carries out the steps of one case for one client. */
final class Steps {

  /** What a step may have beside its action. */
  private static final Set<String> MODIFIERS = Set.of("by", "gives", "fails", "keepId");

  /** Their results are a user's fields. */
  private static final Set<String> GIVE_MESSAGES = Set.of("getMeta", "getMetas");

  private static final JsonNode CONNECT = Trees.object().set("connect", Trees.object());
  private static final int SHOWN_MAX = 2_000;

  private final Driver tested;
  private final OpenNode open;
  private final SecuredNode secured;
  private final FaultProxy proxy;
  private final Placeholders placeholders;

  Steps(
      Driver tested,
      OpenNode open,
      SecuredNode secured,
      FaultProxy proxy,
      Placeholders placeholders) {
    this.tested = tested;
    this.open = open;
    this.secured = secured;
    this.proxy = proxy;
    this.placeholders = placeholders;
  }

  void run(List<JsonNode> steps) {
    if (!steps.getFirst().has("connect")) {
      take(CONNECT);
    }
    steps.forEach(this::take);
    // Closes the client, whose tails would otherwise call the proxy of the next case.
    take(CONNECT);
    assertThat(proxy.unspoiled()).as("methods whose faults no call has met").isEmpty();
  }

  private void take(JsonNode written) {
    try {
      JsonNode step = placeholders.expand(written);
      List<String> actions =
          step.propertyStream().map(Map.Entry::getKey).filter(k -> !MODIFIERS.contains(k)).toList();
      assertThat(actions).as("actions of the step").hasSize(1);
      act(actions.getFirst(), step.get(actions.getFirst()), step);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("at " + written + "\n" + e.getMessage(), e);
    }
  }

  private void act(String action, JsonNode arguments, JsonNode step) throws Exception {
    switch (action) {
      case "loseAnswer" -> plan(arguments, new Fault.LostAnswer());
      case "staySilent" -> proxy.staySilent();
      case "pass" -> plan(arguments, Fault.NONE);
      case "refuse" -> plan(arguments, refusal(arguments));
      case "refuseLastInbox" -> proxy.plan("FanOut", new Fault.RefusedInbox(refusal(arguments)));
      case "breakStreams" -> assertThat(proxy.breakStreams()).as("streams").isPositive();
      case "stopLastAddress" -> proxy.stopLastAddress();
      case "calls" ->
          arguments.forEachEntry(
              (method, count) ->
                  assertThat(proxy.requests(method).size()).as(method).isEqualTo(count.asInt()));
      case "lastCallNamedCluster" ->
          assertThat(proxy.lastCallNamedCluster()).isEqualTo(arguments.asBoolean());
      case "attemptsKeepFirstTime" -> attemptsKeepFirstTime(arguments.asText());
      case "untilOnStream" -> untilOnStream(arguments, step);
      case "newToken" -> newToken(arguments);
      case "revokeFormerToken" -> secured.revokeFormerToken();
      case "withholdToken" -> secured.withholdToken();
      default -> call(action, arguments, step);
    }
  }

  private void plan(JsonNode arguments, Fault fault) {
    for (int i = 0; i < arguments.path("times").asInt(1); i++) {
      proxy.plan(arguments.required("method").asText(), fault);
    }
  }

  private static Fault.Refusal refusal(JsonNode arguments) {
    return new Fault.Refusal(
        Status.Code.valueOf(arguments.required("status").asText()).toStatus(),
        ErrorReason.valueOf("ERROR_REASON_" + arguments.path("reason").asText("UNSPECIFIED")));
  }

  /** The node needs both times to refuse a retry from outside the dedup window. */
  private void attemptsKeepFirstTime(String method) throws IOException {
    Message type =
        switch (method) {
          case "Append" -> AppendRequest.getDefaultInstance();
          case "FanOut" -> FanOutRequest.getDefaultInstance();
          default -> throw new IllegalArgumentException(method + " has no times of attempts");
        };
    List<Long> firstTimes = new ArrayList<>();
    for (byte[] bytes : proxy.requests(method)) {
      Message request = type.getParserForType().parseFrom(bytes);
      firstTimes.add(time(request, "first_attempt_time_ms"));
      assertThat(firstTimes.getLast()).isPositive();
      assertThat(time(request, "send_time_ms")).isPositive();
    }
    assertThat(firstTimes).hasSizeGreaterThan(1).containsOnly(firstTimes.getFirst());
  }

  private static long time(Message request, String field) {
    return (Long) request.getField(request.getDescriptorForType().findFieldByName(field));
  }

  /** It awaits many calls, because the probe that opens a stream counts as one. */
  private void untilOnStream(JsonNode calls, JsonNode step) throws Exception {
    long enough = secured.callsOnStreams() + calls.size();
    await()
        .atMost(Driver.PATIENCE)
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(
            () -> {
              call("parallel", calls, step);
              return secured.callsOnStreams() >= enough;
            });
  }

  private void newToken(JsonNode whose) throws IOException {
    String token =
        whose.has("user")
            ? secured.userToken(whose.get("user").asText(), whose.path("expired").asBoolean())
            : secured.accountToken(Role.valueOf(whose.required("role").asText()));
    secured.publish(token);
    placeholders.define("<token>", token);
  }

  private void call(String op, JsonNode arguments, JsonNode step) throws Exception {
    JsonNode reply =
        switch (step.path("by").asText()) {
          case "" -> Expectation.byValue(tested.call(request(op, arguments)));
          case "java" -> open.java().call(request(op, arguments));
          case "admin" -> secured.admin().call(request(op, arguments));
          default -> throw new IllegalArgumentException("by " + step.get("by") + " is nobody");
        };
    if (step.has("fails")) {
      expect(step.get("fails"), reply.path("error"), false, reply);
      return;
    }
    assertThat(reply.has("ok")).withFailMessage(() -> "it failed: " + shown(reply)).isTrue();
    if (step.has("gives")) {
      expect(step.get("gives"), reply.get("ok"), GIVE_MESSAGES.contains(op), reply);
    }
    if (step.has("keepId")) {
      placeholders.define(step.get("keepId").asText(), reply.get("ok").required("id"));
    }
  }

  /** With the arguments that the table may leave out. */
  private JsonNode request(String op, JsonNode arguments) {
    ObjectNode request = Trees.object().put("op", op);
    switch (op) {
      case "connect" -> {
        request.put("timeoutMs", Driver.PATIENCE.dividedBy(2).toMillis());
        request.putArray("addresses").add("<first>");
      }
      case "parallel" -> {
        return request.set(
            "calls", Trees.array(arguments, call -> request(call.required("op").asText(), call)));
      }
      default -> request.put("store", "chat");
    }
    arguments.forEachEntry(request::set);
    return op.equals("connect") ? placeholders.expand(request) : request;
  }

  private static void expect(JsonNode expected, JsonNode actual, boolean whole, JsonNode reply) {
    assertThat(Expectation.matches(expected, actual, whole))
        .withFailMessage(() -> "expected " + shown(expected) + "\nbut got " + shown(reply))
        .isTrue();
  }

  private static String shown(JsonNode node) {
    String text = node.toString();
    return text.length() > SHOWN_MAX ? text.substring(0, SHOWN_MAX) + "…" : text;
  }
}
