package io.tideline.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Policy;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UserAction;
import io.tideline.proto.v1.UserLimits;
import io.tideline.proto.v1.UserTimelines;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An application's server: has a key, signs tokens with it, and writes memberships. */
public final class TestIssuer {
  static final long TTL_SECONDS = 900;

  /** The store of membership records. */
  public static final String MEMBERSHIPS = "memberships";

  public static final List<UserAction> ACTIONS =
      List.copyOf(EnumSet.range(UserAction.USER_ACTION_SEARCH, UserAction.USER_ACTION_MEMBERS));

  private final String name;
  private final String keyId;
  private final String clusterId;
  private final InstantSource clock;
  private final KeyPair pair = newPair("secp256r1");

  TestIssuer(String name, String keyId, String clusterId, InstantSource clock) {
    this.name = name;
    this.keyId = keyId;
    this.clusterId = clusterId;
    this.clock = clock;
  }

  /** One that the cluster knows, with the key "1" and limits that no test reaches. */
  public static TestIssuer create(
      TestNode node, String name, InstantSource clock, PolicyRule... rules) {
    TestIssuer issuer = new TestIssuer(name, "1", node.server().info().clusterId(), clock);
    var _ =
        Callers.access(node.channel())
            .createIssuer(
                CreateIssuerRequest.newBuilder()
                    .setName(name)
                    .addKeys(issuer.key())
                    .setPolicy(policy(rules))
                    .setLimits(
                        UserLimits.newBuilder()
                            .setCallsPerSecond(1_000_000)
                            .setTails(1_000)
                            .setBytesPerSecond(1L << 40))
                    .build());
    return issuer;
  }

  /** The same issuer with another key, of which the cluster knows nothing yet. */
  TestIssuer withNewKey(String id) {
    return new TestIssuer(name, id, clusterId, clock);
  }

  static KeyPair newPair(String curve) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec(curve));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  IssuerKey key() {
    return IssuerKey.newBuilder()
        .setKeyId(keyId)
        .setPublicKeyPem(IssuerKeys.toPem(pair.getPublic()))
        .build();
  }

  AlterIssuerRequest.Builder alter() {
    return AlterIssuerRequest.newBuilder().setName(name);
  }

  RevokeUserRequest revoking(String user) {
    return RevokeUserRequest.newBuilder().setIssuer(name).setUser(user).build();
  }

  public String token(String user) {
    return sign(header(), claims(user, 0, TTL_SECONDS, ""));
  }

  /**
   * A token whose signature is wrong and cheap to refuse. A starved processor cannot check real
   * signatures as often as the limit on wrong ones allows.
   */
  String forgedToken(String user) {
    String token = token(user);
    byte[] beyondTheCurve = new byte[64];
    Arrays.fill(beyondTheCurve, (byte) 0xff);
    return token.substring(0, token.lastIndexOf('.') + 1) + encode(beyondTheCurve);
  }

  /** In JSON with ' for ". */
  String header() {
    return "{'alg':'ES256','kid':'" + name + "." + keyId + "','typ':'JWT'}";
  }

  /**
   * @param iat seconds from now, as {@code exp}
   * @param more further claims, each after a comma
   */
  String claims(String user, long iat, long exp, String more) {
    long now = clock.instant().getEpochSecond();
    return "{'aud':'%s','sub':'%s','iat':%d,'exp':%d%s}"
        .formatted(clusterId, user, now + iat, now + exp, more);
  }

  String sign(String header, String claims) {
    String content = encode(header) + "." + encode(claims);
    try {
      Signature es256 = Signature.getInstance("SHA256withECDSAinP1363Format");
      es256.initSign(pair.getPrivate());
      es256.update(content.getBytes(UTF_8));
      return content + "." + encode(es256.sign());
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  static String encode(String json) {
    return encode(json.replace('\'', '"').getBytes(UTF_8));
  }

  static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  static Policy policy(PolicyRule... rules) {
    return Policy.newBuilder().addAllRules(List.of(rules)).build();
  }

  public static PolicyRule own(String store) {
    return PolicyRule.newBuilder()
        .setStore(store)
        .setTimelines(UserTimelines.USER_TIMELINES_OWN)
        .setCommitCursors(true)
        .build();
  }

  public static PolicyRule member(String store) {
    return own(store).toBuilder()
        .setTimelines(UserTimelines.USER_TIMELINES_MEMBER)
        .setMembershipStore(MEMBERSHIPS)
        .build();
  }

  /** A store whose identifiers are two strings. */
  public static void createPairs(TestNode node, String store, StoreOptions options) {
    IdentifierField.Builder text =
        IdentifierField.newBuilder().setType(IdentifierType.IDENTIFIER_TYPE_STRING);
    var _ =
        node.stores()
            .createStore(
                CreateStoreRequest.newBuilder()
                    .setName(store)
                    .addIdentifierSchema(text.setName("first"))
                    .addIdentifierSchema(text.setName("second"))
                    .setOptions(options)
                    .build());
  }

  public static TimelineId pair(String first, String second) {
    return TestNode.timeline(first).toBuilder().mergeFrom(TestNode.timeline(second)).build();
  }

  /**
   * @param through null while he is a member
   */
  static void join(
      TestNode node,
      String user,
      String conversation,
      long after,
      @Nullable Long through,
      String... earlier) {
    Message.Builder fields =
        Message.newBuilder().putFields("after", Value.newBuilder().setInt64Value(after).build());
    if (through != null) {
      fields.putFields("through", Value.newBuilder().setInt64Value(through).build());
    }
    if (earlier.length > 0) {
      StringList.Builder ranges = StringList.newBuilder().addAllValues(List.of(earlier));
      fields.putFields("earlier", Value.newBuilder().setStringListValue(ranges).build());
    }
    putMeta(node, MEMBERSHIPS, pair(user, conversation), fields.build());
  }

  static void putMeta(TestNode node, String store, TimelineId timeline, Message fields) {
    var _ =
        node.metas()
            .putMeta(
                PutMetaRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline)
                    .setFields(fields)
                    .build());
  }
}
