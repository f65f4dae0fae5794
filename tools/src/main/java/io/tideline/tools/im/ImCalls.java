package io.tideline.tools.im;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.client.search.Highlight;
import io.tideline.tools.cli.Json;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What a page cannot do at a node, and asks its application server for: a token, and changes of
 * groups. It also sends, reacts, searches and mutes for a page whose token may not. Each call may
 * be repeated. Thread-safe.
 *
 * @param node where the page reads, by HTTP
 * @param signer empty if the node is open, and the page needs no token
 * @param ttl of each token
 * @param bot the user whom the page offers to talk to
 */
record ImCalls(
    Im im, URI node, Optional<UserTokenSigner> signer, Duration ttl, Optional<String> bot) {

  static final List<String> PATHS =
      List.of(
          "/token", "/open", "/send", "/react", "/search", "/mute", "/rename", "/timer", "/add",
          "/remove", "/leave");

  /** About what fits beside a conversation. */
  private static final int HITS_MAX = 20;

  /** The cluster's limit for message keys and request ids. */
  private static final int KEY_BYTES_MAX = 128;

  /**
   * @param path one of {@link #PATHS}
   * @throws IllegalArgumentException if the request is wrong, or not the user's to make
   */
  ObjectNode answer(String path, ObjectNode request) {
    // A real server takes the user from its login, and never from the request.
    String user = Im.requireUser(text(request, "user"));
    return switch (path) {
      case "/token" -> token(user);
      case "/open" -> open(user, request);
      case "/send" -> send(user, request);
      case "/react" -> react(user, request);
      case "/search" -> search(user, request);
      case "/leave" -> leave(user, request);
      default -> change(path, conversation(user, request), user, request);
    };
  }

  /** Any member may do these. The page learns the result from its stream. */
  private ObjectNode change(String path, String conversation, String user, ObjectNode request) {
    switch (path) {
      case "/mute" -> im.mute(conversation, user, isOn(request));
      case "/rename" -> im.rename(conversation, user, text(request, "name"));
      case "/timer" ->
          im.setTimer(
              conversation,
              user,
              Duration.ofMillis(number(request, "timerMs", "a number of milliseconds")));
      case "/add" -> im.join(requireGroup(conversation), text(request, "member"));
      case "/remove" -> im.leave(requireGroup(conversation), text(request, "member"));
      default -> throw new IllegalStateException(path + " is none of " + PATHS);
    }
    return Json.object();
  }

  /** It needs no membership, so that it can be repeated. */
  private ObjectNode leave(String user, ObjectNode request) {
    im.leave(requireGroup(text(request, "conversation")), user);
    return Json.object();
  }

  private static String requireGroup(String conversation) {
    if (conversation.startsWith("single:")) {
      throw new IllegalArgumentException(conversation + " is no group, so its members are fixed");
    }
    return conversation;
  }

  private ObjectNode token(String user) {
    ObjectNode reply = Json.object().put("node", node.toString()).put("ttlMs", ttl.toMillis());
    signer.ifPresent(key -> reply.put("token", key.sign(user, ttl)));
    bot.ifPresent(name -> reply.put("bot", name));
    return reply;
  }

  private ObjectNode open(String user, ObjectNode request) {
    String conversation =
        request.has("group")
            ? im.enter(text(request, "group"), user)
            : im.single(user, text(request, "to"));
    return Json.object().put("conversation", conversation);
  }

  private ObjectNode send(String user, ObjectNode request) {
    long id = im.send(conversation(user, request), user, text(request, "text"), key(user, request));
    return Json.object().put("id", id);
  }

  private ObjectNode react(String user, ObjectNode request) {
    long id = number(request, "id", "the number of a message");
    boolean isOn = isOn(request);
    im.react(
        conversation(user, request), id, user, text(request, "reaction"), isOn, key(user, request));
    return Json.object();
  }

  private String conversation(String user, ObjectNode request) {
    String conversation = text(request, "conversation");
    if (!im.isMember(conversation, user)) {
      throw new IllegalArgumentException(user + " is no member of " + conversation);
    }
    return conversation;
  }

  /** The key gets the user's name, so that nobody can use up the key of another. */
  private static String key(String user, ObjectNode request) {
    String key = user + ":" + UUID.fromString(text(request, "key"));
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    return bytes.length <= KEY_BYTES_MAX ? key : UUID.nameUUIDFromBytes(bytes).toString();
  }

  private ObjectNode search(String user, ObjectNode request) {
    ImHits found = im.searchWhileTyping(user, text(request, "text"), HITS_MAX);
    ObjectNode reply = Json.object().put("gaveUp", found.gaveUp());
    ArrayNode hits = reply.putArray("hits");
    for (ImHit hit : found.hits()) {
      ArrayNode spans =
          hits.addObject()
              .put("conversation", hit.conversation())
              .put("id", hit.message().id())
              .put("sender", hit.message().sender())
              .putArray("spans");
      hit.highlight()
          .flatMap(text -> text.fragments().stream().findFirst())
          .map(Highlight.Fragment::spans)
          .orElse(List.of(new Highlight.Span(hit.message().text(), false)))
          .forEach(
              span -> spans.addObject().put("text", span.text()).put("matched", span.matched()));
    }
    return reply;
  }

  private static long number(ObjectNode request, String field, String meaning) {
    if (!request.path(field).isIntegralNumber() || !request.path(field).canConvertToLong()) {
      throw new IllegalArgumentException("'" + field + "' must be " + meaning);
    }
    return request.path(field).longValue();
  }

  private static boolean isOn(ObjectNode request) {
    if (!request.path("on").isBoolean()) {
      throw new IllegalArgumentException("'on' must be true or false");
    }
    return request.path("on").booleanValue();
  }

  private static String text(ObjectNode request, String field) {
    if (!request.path(field).isTextual() || request.path(field).asText().isEmpty()) {
      throw new IllegalArgumentException("'" + field + "' must be a text that is not empty");
    }
    return request.path(field).asText();
  }
}
