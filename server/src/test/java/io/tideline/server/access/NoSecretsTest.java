package io.tideline.server.access;

import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.account;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.service;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.access.Visitor.Answer;
import io.tideline.server.access.Visitor.Way;
import io.tideline.server.node.SampleRequests;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.MasterKey;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A closed cluster is called with every method, by gRPC and HTTP, rightly and wrongly, with marked
 * content. Then everything that it has told is searched for the marks and for the tokens.
 */
@Tag("slow")
final class NoSecretsTest {
  /** Content that is in the stores, and in no later request. */
  private static final String STORED = "storedprivateword";

  /** Content of requests. */
  private static final String SENT = "sentprivateword";

  /** So many characters of a token's secret give it away. */
  private static final int TELLING_CHARS = 24;

  private static final String SETUP =
      """
      CreateStore {"name":"im","identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"messageIndex":$X,"metaIndex":$X}}
      CreateStore {"name":"im_in","identifierSchema":[{"name":"u","type":"IDENTIFIER_TYPE_STRING"}]}
      CreateStore {"name":"im_of","identifierSchema":[{"name":"u","type":"IDENTIFIER_TYPE_STRING"},{"name":"c","type":"IDENTIFIER_TYPE_STRING"}]}
      CreateStore {"name":"im_chat","identifierSchema":[{"name":"c","type":"IDENTIFIER_TYPE_STRING"}],"options":{"changes":{"retentionMs":3600000},"delivery":{"inboxStore":"im_in","membershipStore":"im_of"}}}
      Append {$S,$T,"message":$M}
      PutMeta {$S,$T,"fields":$M}
      """;

  /**
   * Refusals and searches with content, and then the {@link SampleRequests}. $W is a word, and $C a
   * false condition.
   */
  private static final String DIALOGUE =
      """
      Append {$S,$T,"message":$M,"expectedLastSequenceId":99}
      Append {$S,$T,"message":{"fields":{"n":$V}}}
      BatchAppend {$S,"items":[{$T,"message":$M},{$T,"message":{"fields":{"":$V}}}]}
      FanOut {"inboxStore":"im","inboxes":[$I],"messageKey":"o","message":$M}
      FanOut {"inboxStore":"im","inboxes":[$I],"messageKey":"o","message":{"fields":{"other":$V}}}
      Put {"store":"manual",$T,"sequenceId":1,"message":$M}
      Update {$S,$T,"sequenceId":2,"setFields":{"text":$V},"announce":true}
      Update {$S,$T,"sequenceId":1,"setFields":{"text":$V},"condition":$C}
      PutMeta {$S,$T,"fields":$M,"mustNotExist":true}
      UpdateMeta {$S,$T,"setFields":{"more":$V}}
      UpdateMeta {$S,$T,"setFields":{"text":$V},"condition":$C}
      Scan {$S,$T,"filter":$C}
      ListConversations {$S,"prefix":{},"messageFilter":$C,"meta":{}}
      SearchMessages {$S,"query":{"match":{"field":"text","text":$W}},"page":{"highlight":true}}
      SearchMessages {$S,"query":{"phrase":{"field":"unknown","text":$W}}}
      SearchMeta {$S,"query":{"wildcard":{"field":"text","pattern":$W}}}
      Aggregate {$S,"query":{"terms":{"field":"text","values":[$V]}},"metrics":[{"function":"METRIC_FUNCTION_COUNT"}]}
      ChangeConversation {$D,$T,"guard":{"metaFilter":$C},"message":$M}
      """
          + SampleRequests.OF_CONVERSATIONS
          + SampleRequests.OF_TIMELINES;

  @TempDir private static Path directory;
  private static final Map<String, MethodDescriptor<?, ?>> methods = new LinkedHashMap<>();

  /** The first is of an account, the second of an end user, the third an access key's secret. */
  private static final List<String> tokens = new ArrayList<>();

  private static final List<String> errors = new ArrayList<>();

  /** Of requests with a value in the wrong place or of the wrong type: they may quote it. */
  private static final List<String> errorsOfMistakes = new ArrayList<>();

  private static final List<String> metrics = new ArrayList<>();
  private static List<String> logs;

  @BeforeAll
  static void callInEveryWay() throws Exception {
    try (LogTrap trap = new LogTrap()) {
      try (Callers callers = new Callers(directory);
          TestCluster cluster = TestCluster.startSecure(directory, 3, callers.certificates())) {
        TestNode node = cluster.node(0);
        Visitor.served(node).stream()
            .filter(Visitor::isPublic)
            .forEach(method -> methods.put(method.getBareMethodName(), method));
        Visitor admin = callers.certifiedVisitor(node, callers.certificates().account("admin"));
        node.createStore("manual", SequenceMode.SEQUENCE_MODE_MANUAL);
        for (String line : SETUP.lines().toList()) {
          await()
              .pollDelay(Duration.ZERO)
              .until(
                  () -> admin.call(Way.GRPC, method(line), request(line, STORED)).code(),
                  Status.Code.OK::equals);
        }
        converse(visitors(callers, cluster));
        mistakeATokenForAName(admin);
        mistakeAPrivateKeyForItsPublicHalf(admin);
        knockWrongly(node, admin);
        for (TestNode each : cluster.nodes()) {
          Path certificate = callers.certificates().account("admin");
          metrics.add(callers.certifiedVisitor(each, certificate).get("/metrics").text());
        }
      }
      logs = trap.events();
    }
  }

  @AfterAll
  static void forget() {
    logs = List.of();
  }

  /** The last two may do everything with content; they call a node each. */
  private static List<Visitor> visitors(Callers callers, TestCluster cluster) throws Exception {
    TestNode node = cluster.node(0);
    var all = on("*", RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT);
    String person = account(node, "ana", AccountKind.ACCOUNT_KIND_PERSON, all);
    String service = service(node, "chat", all);
    String poor = service(node, "poor");
    String unknown = Tokens.create(new SecureRandom());
    TestIssuer app = TestIssuer.create(node, "app", InstantSource.system(), TestIssuer.own("im"));
    String owner = app.token("c");
    String forged = app.withNewKey("1").token("c");
    String ended = app.sign(app.header(), app.claims("c", -200, -100, ""));
    String other = app.token("bob");
    String signing =
        Callers.access(node.channel())
            .createAccessKey(CreateAccessKeyRequest.newBuilder().setAccount("chat").build())
            .getSecret();
    tokens.add(Files.readString(callers.certificates().node("n1").resolve(MasterKey.FILE)).strip());
    tokens.addAll(0, List.of(person, owner, signing, service, poor, unknown, forged, ended, other));
    return List.of(
        callers.visitor(node, owner),
        callers.visitor(cluster.node(1), forged),
        callers.visitor(cluster.node(1), ended),
        callers.visitor(cluster.node(2), other),
        callers.visitor(node, poor),
        callers.visitor(node, unknown),
        callers.visitor(node, person + "0"),
        callers.visitor(cluster.node(1), person),
        callers.visitor(cluster.node(2), service));
  }

  private static void converse(List<Visitor> visitors) throws Exception {
    for (String line : DIALOGUE.lines().toList()) {
      MethodDescriptor<?, ?> method = method(line);
      Message request = request(line, SENT);
      for (Way way : Way.of(method)) {
        for (Visitor visitor : visitors) {
          keep(errors, visitor.call(way, method, request));
        }
        for (byte[] broken : broken(way, json(line, SENT), request)) {
          keep(errorsOfMistakes, visitors.getLast().send(way, method, broken));
        }
      }
    }
  }

  /** Requests that cannot be read, each at its content if it has some. */
  private static List<byte[]> broken(Way way, String json, Message request) {
    if (way == Way.GRPC) {
      byte[] wire = request.toByteArray();
      String notUtf8 = new String(wire, ISO_8859_1).replace(SENT + " 1", SENT + "\377\377");
      return List.of(Arrays.copyOf(wire, wire.length - 1), notUtf8.getBytes(ISO_8859_1));
    }
    return Stream.of(
            json.replace("stringValue\":\"" + SENT, "int64Value\":\"" + SENT),
            json.replace("{\"stringValue\":\"" + SENT + " 1\"}", "\"" + SENT + "\""),
            json.replace("\"" + SENT, SENT),
            json.substring(0, json.length() - 2))
        .filter(text -> !text.equals(json))
        .map(text -> text.getBytes(UTF_8))
        .toList();
  }

  /** In each field of text of each method in turn, the store being right. */
  private static void mistakeATokenForAName(Visitor admin) throws Exception {
    for (MethodDescriptor<?, ?> method : methods.values()) {
      Message.Builder empty = Visitor.requestOf(method);
      FieldDescriptor store = empty.getDescriptorForType().findFieldByName("store");
      if (store != null) {
        empty.setField(store, "im");
      }
      for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
        if (field.getJavaType() == FieldDescriptor.JavaType.STRING && !field.isRepeated()) {
          for (String token : tokens.subList(0, 3)) {
            Message request = empty.clone().setField(field, token).build();
            keep(errorsOfMistakes, admin.call(Way.GRPC, method, request));
          }
        }
      }
    }
  }

  private static void mistakeAPrivateKeyForItsPublicHalf(Visitor admin) throws Exception {
    String key =
        Base64.getEncoder()
            .encodeToString(TestIssuer.newPair("secp256r1").getPrivate().getEncoded());
    String secret = key.substring(key.length() - 2 * TELLING_CHARS);
    tokens.add(secret);
    String pem =
        "-----BEGIN PRIVATE KEY-----\n%s\n%s\n-----END PRIVATE KEY-----\n"
            .formatted(key.replace(secret, ""), secret);
    Message request =
        CreateIssuerRequest.newBuilder()
            .setName("careless")
            .addKeys(IssuerKey.newBuilder().setKeyId("1").setPublicKeyPem(pem))
            .build();
    keep(errors, admin.call(Way.GRPC, methods.get("CreateIssuer"), request));
  }

  /** With a token in plain text at each port, in a URL, and in headers that are wrong. */
  private static void knockWrongly(TestNode node, Visitor visitor) throws Exception {
    String token = tokens.getFirst();
    var address = node.server().info().address();
    for (String port : List.of(address.grpcAddress(), address.httpAddress())) {
      URI to = URI.create("//" + port);
      try (Socket socket = new Socket(to.getHost(), to.getPort())) {
        socket.setSoTimeout(30_000);
        String call = "POST / HTTP/1.1\r\nAuthorization: Bearer " + token + "\r\n\r\n" + SENT;
        socket.getOutputStream().write(call.getBytes(UTF_8));
        errors.add(new String(socket.getInputStream().readAllBytes(), ISO_8859_1));
      }
    }
    for (HttpRequest.Builder request :
        List.of(
            visitor.to("/nowhere?access_token=" + token),
            visitor.to("/metrics").header("Authorization", token),
            visitor.to("/metrics").header("Authorization", "Basic " + token),
            visitor.to("/metrics").header("Authorization", "Bearer  " + token + " " + token))) {
      keep(errors, visitor.byHttp(request));
    }
  }

  private static void keep(List<String> texts, Answer answer) {
    if (answer.code() != Status.Code.OK) {
      texts.add(answer.text());
    }
  }

  private static MethodDescriptor<?, ?> method(String line) {
    return methods.get(line.substring(0, line.indexOf(' ')));
  }

  private static Message request(String line, String word) throws IOException {
    Message.Builder request = Visitor.requestOf(method(line));
    JsonFormat.parser().merge(json(line, word), request);
    return request.build();
  }

  private static String json(String line, String word) {
    return line.substring(line.indexOf(' '))
        .replace("$D", "'store':'im_chat'")
        .replace("$U", "{'stringValue':'c'}")
        .replace("$N", "'im'")
        .replace("$S", "'store':'im'")
        .replace("$T", "'timeline':$I")
        .replace("$I", "{'fields':[{'stringValue':'c'}]}")
        .replace("$M", "{'fields':{'text':$V}}")
        .replace(
            "$C",
            "{'comparison':{'fieldName':'text','operator':'COMPARISON_OPERATOR_EQUAL','value':$V}}")
        .replace("$V", "{'stringValue':$W}")
        .replace("$W", "'" + word + " 1'")
        .replace(
            "$X",
            "{'fields':[{'name':'text','type':'INDEX_FIELD_TYPE_TEXT'},"
                + "{'name':'n','type':'INDEX_FIELD_TYPE_LONG'}]}")
        .replace('\'', '"');
  }

  @Test
  void everyMethodAboutContentWasCalled() {
    Set<Need> content = Set.of(Need.NEED_READ, Need.NEED_APPEND, Need.NEED_EDIT);

    assertThat(methods.values())
        .filteredOn(method -> content.contains(MethodRule.of(method).need()))
        .allMatch(method -> DIALOGUE.contains(method.getBareMethodName() + " {"));
  }

  @Test
  void s20LogsHaveNoTokenAndNoContent() {
    assertThat(logs).anyMatch(event -> event.startsWith("DEBUG"));
    assertNone(logs, secrets(), List.of(STORED, SENT));
  }

  @Test
  void s20MetricsHaveNoTokenAndNoContent() {
    assertThat(metrics).allMatch(page -> page.contains("tideline_access_denied_total"));
    assertNone(metrics, secrets(), List.of(STORED, SENT));
  }

  @Test
  void s20AuditHasNoTokenAndNoContent() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Path file : files()) {
      if (file.getParent().endsWith(AuditLog.DIRECTORY)) {
        lines.addAll(Files.readAllLines(file));
      }
    }

    assertThat(lines)
        .anyMatch(line -> line.contains("SearchMessages"))
        .anyMatch(line -> line.contains("\"new_access_key_id\":\"tlk"))
        .anyMatch(line -> line.contains("BEGIN PRIVATE KEY-----...-----END"));
    assertNone(lines, secrets(), List.of(STORED, SENT));
  }

  @Test
  void s20ErrorsHaveNoTokenAndNoContent() {
    assertThat(errors).anyMatch(error -> error.contains("CONDITION_FAILED"));
    assertNone(errors, secrets(), List.of(STORED, SENT));
  }

  @Test
  void s20ErrorsThatQuoteAMistakeHaveNoTokenAndNothingStored() {
    assertThat(errorsOfMistakes).isNotEmpty();
    assertNone(errorsOfMistakes, secrets(), List.of(STORED));
  }

  private static List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).toList();
    }
  }

  /** The beginning of each secret, for texts may be cut, and its end. */
  private static List<String> secrets() {
    return tokens.stream()
        .map(
            token ->
                token.substring(
                    token.startsWith("tl") ? token.indexOf('_') + 13 : token.lastIndexOf('.') + 1))
        .flatMap(
            secret ->
                Stream.of(
                    secret.substring(0, TELLING_CHARS),
                    secret.substring(secret.length() - TELLING_CHARS)))
        .toList();
  }

  private static void assertNone(List<String> texts, List<String> secrets, List<String> words) {
    List<String> forms =
        Stream.concat(secrets.stream(), words.stream()).flatMap(NoSecretsTest::forms).toList();
    assertThat(texts.stream().filter(text -> forms.stream().anyMatch(text::contains)).distinct())
        .isEmpty();
  }

  /** As it is, in a dump, as an array of bytes, and at each offset of base64. */
  private static Stream<String> forms(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    String array = Arrays.toString(bytes);
    return Stream.concat(
        Stream.of(text, HexFormat.of().formatHex(bytes), array.substring(1, array.length() - 1)),
        Stream.of(0, 1, 2)
            .map(from -> Arrays.copyOfRange(bytes, from, from + (bytes.length - 2) / 3 * 3))
            .map(Base64.getEncoder()::encodeToString));
  }
}
