package io.tideline.client;

import io.grpc.MethodDescriptor;
import io.tideline.client.access.AccessKeyInfo;
import io.tideline.client.access.AccessReport;
import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.AccountLimits;
import io.tideline.client.access.CallerInfo;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Issuer;
import io.tideline.client.access.IssuerChange;
import io.tideline.client.access.NewAccessKey;
import io.tideline.client.access.NewToken;
import io.tideline.client.access.UserRevocation;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CheckAccessRequest;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.CreateAccessKeyResponse;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.CreateTokenResponse;
import io.tideline.proto.v1.DescribeCallerRequest;
import io.tideline.proto.v1.DescribeCallerResponse;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.EnforceAccessRequest;
import io.tideline.proto.v1.ListAccountsRequest;
import io.tideline.proto.v1.ListIssuersRequest;
import io.tideline.proto.v1.ListIssuersResponse;
import io.tideline.proto.v1.RevokeAccessKeyRequest;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.RevokeUserResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Manages accounts, their rights, tokens and access keys, and the issuers of end users' tokens. Get
 * it from {@link TidelineClient#access()}. All methods but {@link #caller} need the right SECURE.
 *
 * <p>Thread-safe. Every method blocks and throws {@link TidelineException}.
 */
public final class AccessClient {

  private final Caller caller;
  private final CallSettings settings;

  AccessClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /** Who the answering node takes this client for, and what it may do. */
  public CallerInfo caller() {
    DescribeCallerResponse reply =
        call(
            AccessServiceGrpc.getDescribeCallerMethod(),
            DescribeCallerRequest.getDefaultInstance(),
            WriteKind.READ);
    return new CallerInfo(
        reply.getName(),
        WireAccess.fromWire(reply.getGrantsList()),
        WireAccess.fromWire(reply.getMode()),
        reply.getClusterId(),
        reply.getNodeId(),
        reply.getVersion(),
        reply.getMessageBytesMax());
  }

  /**
   * Makes an account. Errors: ACCOUNT_ALREADY_EXISTS, QUOTA_EXCEEDED beyond 1,024 accounts.
   *
   * @param name letters, digits and {@code . _ @ -}, at most 64; neither "admin" nor "anonymous"
   * @param grants without any it may do nothing
   */
  public AccountChange createAccount(String name, AccountKind kind, List<Grant> grants) {
    return WireAccess.fromWire(
        call(
            AccessServiceGrpc.getCreateAccountMethod(),
            CreateAccountRequest.newBuilder()
                .setName(name)
                .setKind(WireAccess.toWire(kind))
                .addAllGrants(WireAccess.toWire(grants))
                .build(),
            WriteKind.SINGLE));
  }

  /** All accounts, by name. */
  public List<Account> accounts() {
    return list("");
  }

  /**
   * One account. Errors: ACCOUNT_NOT_FOUND.
   *
   * @throws IllegalArgumentException if the name is empty
   */
  public Account account(String name) {
    return list(named(name)).get(0);
  }

  private static String named(String account) {
    if (account.isEmpty()) {
      throw new IllegalArgumentException("the name of the account is empty");
    }
    return account;
  }

  private List<Account> list(String name) {
    return listOnWire(name).stream().map(WireAccess::fromWire).toList();
  }

  private List<io.tideline.proto.v1.Account> listOnWire(String name) {
    return call(
            AccessServiceGrpc.getListAccountsMethod(),
            ListAccountsRequest.newBuilder().setName(name).build(),
            WriteKind.READ)
        .getAccountsList();
  }

  /** Gives rights. Errors: ACCOUNT_NOT_FOUND, QUOTA_EXCEEDED beyond 32 grants. */
  public AccountChange grant(String account, List<Grant> grants) {
    return changeGrants(account, List.of(), grants);
  }

  /**
   * Takes rights away; tails that need them end. Errors: ACCOUNT_NOT_FOUND; CONDITION_FAILED if one
   * of them would still hold by another grant, as READ on "im_inboxes" does by READ on "im_*".
   */
  public AccountChange revoke(String account, List<Grant> grants) {
    return changeGrants(account, grants, List.of());
  }

  /** As {@link #revoke} and then {@link #grant}, with no moment between them. */
  public AccountChange changeGrants(String account, List<Grant> revoked, List<Grant> granted) {
    return alter(
        AlterAccountRequest.newBuilder()
            .setName(account)
            .addAllRevoke(WireAccess.toWire(revoked))
            .addAllGrant(WireAccess.toWire(granted)));
  }

  /** Replaces an account's limits. Errors: ACCOUNT_NOT_FOUND. */
  public AccountChange limit(String account, AccountLimits limits) {
    return alter(
        AlterAccountRequest.newBuilder().setName(account).setLimits(WireAccess.toWire(limits)));
  }

  private AccountChange alter(AlterAccountRequest.Builder request) {
    return WireAccess.fromWire(
        call(AccessServiceGrpc.getAlterAccountMethod(), request.build(), WriteKind.REPEATABLE));
  }

  /** Deletes an account with its tokens and access keys. Errors: ACCOUNT_NOT_FOUND. */
  public AccountChange dropAccount(String name) {
    return WireAccess.fromWire(
        call(
            AccessServiceGrpc.getDropAccountMethod(),
            DropAccountRequest.newBuilder().setName(name).build(),
            WriteKind.SINGLE));
  }

  /**
   * Makes a token. If the outcome is unknown, the account may have one that nobody knows: revoke
   * it. Errors: ACCOUNT_NOT_FOUND, QUOTA_EXCEEDED beyond 5 tokens.
   *
   * @param note for people: what uses it; at most 100 bytes
   * @param ttl how long it is valid, at most 100 years; {@link Duration#ZERO} for ever
   */
  public NewToken createToken(String account, String note, Duration ttl) {
    CreateTokenResponse reply =
        call(
            AccessServiceGrpc.getCreateTokenMethod(),
            CreateTokenRequest.newBuilder()
                .setAccount(account)
                .setNote(note)
                .setTtlMs(millis(ttl))
                .build(),
            WriteKind.SINGLE);
    return new NewToken(
        reply.getToken(), WireAccess.fromWire(reply.getInfo()), reply.getSilentNodeIdsList());
  }

  private static long millis(Duration ttl) {
    return ttl.isZero() ? 0 : Math.max(1, Limits.positive("ttl", ttl).toMillis());
  }

  /** Deletes a token; tails that were opened with it end. Errors: TOKEN_NOT_FOUND. */
  public AccountChange revokeToken(String tokenId) {
    return WireAccess.fromWire(
        call(
            AccessServiceGrpc.getRevokeTokenMethod(),
            RevokeTokenRequest.newBuilder().setTokenId(tokenId).build(),
            WriteKind.SINGLE));
  }

  /**
   * Makes an access key, for applications that sign their requests. Parameters and errors are those
   * of {@link #createToken}; also FEATURE_NOT_ACTIVE unless all nodes have the same master key.
   */
  public NewAccessKey createAccessKey(String account, String note, Duration ttl) {
    CreateAccessKeyResponse reply =
        call(
            AccessServiceGrpc.getCreateAccessKeyMethod(),
            CreateAccessKeyRequest.newBuilder()
                .setAccount(account)
                .setNote(note)
                .setTtlMs(millis(ttl))
                .build(),
            WriteKind.SINGLE);
    return new NewAccessKey(
        reply.getSecret(),
        WireAccess.fromWire(account, reply.getInfo()),
        reply.getSilentNodeIdsList());
  }

  /** All access keys, by account and then the oldest first. */
  public List<AccessKeyInfo> accessKeys() {
    return listAccessKeys("");
  }

  /**
   * The access keys of one account, the oldest first. Errors: ACCOUNT_NOT_FOUND.
   *
   * @throws IllegalArgumentException if the name is empty
   */
  public List<AccessKeyInfo> accessKeys(String account) {
    return listAccessKeys(named(account));
  }

  private List<AccessKeyInfo> listAccessKeys(String account) {
    return listOnWire(account).stream()
        .flatMap(
            one ->
                one.getAccessKeysList().stream()
                    .map(key -> WireAccess.fromWire(one.getName(), key)))
        .toList();
  }

  /** Deletes an access key. Errors: TOKEN_NOT_FOUND. */
  public AccountChange revokeAccessKey(String keyId) {
    return WireAccess.fromWire(
        call(
            AccessServiceGrpc.getRevokeAccessKeyMethod(),
            RevokeAccessKeyRequest.newBuilder().setAccessKeyId(keyId).build(),
            WriteKind.SINGLE));
  }

  /**
   * Makes an issuer: an application server that signs tokens for its end users, with {@link
   * UserTokenSigner} or any JWT library. Errors: ISSUER_ALREADY_EXISTS, QUOTA_EXCEEDED beyond 16
   * issuers, OUT_OF_RANGE for a text that is no public key of P-256.
   *
   * @param name letters, digits, '_' and '-', at most 32
   */
  public IssuerChange createIssuer(String name, IssuerSettings issuer) {
    return WireIssuers.fromWire(
        call(AccessServiceGrpc.getCreateIssuerMethod(), issuer.toCreate(name), WriteKind.SINGLE));
  }

  /** All issuers, by name. */
  public List<Issuer> issuers() {
    return listIssuers("");
  }

  /**
   * One issuer. Errors: ISSUER_NOT_FOUND.
   *
   * @throws IllegalArgumentException if the name is empty
   */
  public Issuer issuer(String name) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("the name of the issuer is empty");
    }
    return listIssuers(name).get(0);
  }

  private List<Issuer> listIssuers(String name) {
    ListIssuersResponse reply =
        call(
            AccessServiceGrpc.getListIssuersMethod(),
            ListIssuersRequest.newBuilder().setName(name).build(),
            WriteKind.READ);
    return reply.getIssuersList().stream()
        .map(issuer -> WireIssuers.fromWire(issuer, reply.getClusterId()))
        .toList();
  }

  /**
   * Adds keys, and sets the policy and limits, all at once; that holds for tokens that were signed
   * before, too. Errors: ISSUER_NOT_FOUND, QUOTA_EXCEEDED beyond 2 keys, CONDITION_FAILED if it has
   * another key under the same id, OUT_OF_RANGE.
   */
  public IssuerChange alterIssuer(String name, IssuerSettings changes) {
    return sendAlteration(changes.toAlter(name));
  }

  /**
   * Makes all tokens worthless that were signed with a key. Does nothing if the issuer has no such
   * key. Errors: ISSUER_NOT_FOUND.
   *
   * @param keyId without the issuer's name, like "1"
   */
  public IssuerChange removeIssuerKey(String name, String keyId) {
    return sendAlteration(
        AlterIssuerRequest.newBuilder().setName(name).addRemoveKeyIds(keyId).build());
  }

  private IssuerChange sendAlteration(AlterIssuerRequest request) {
    return WireIssuers.fromWire(
        call(AccessServiceGrpc.getAlterIssuerMethod(), request, WriteKind.REPEATABLE));
  }

  /** Deletes an issuer with its keys; tails of its users end. Errors: ISSUER_NOT_FOUND. */
  public IssuerChange dropIssuer(String name) {
    return WireIssuers.fromWire(
        call(
            AccessServiceGrpc.getDropIssuerMethod(),
            DropIssuerRequest.newBuilder().setName(name).build(),
            WriteKind.SINGLE));
  }

  /**
   * Refuses all tokens of an end user signed until 30 s from now, and ends their tails. To keep him
   * out, also sign no more. Errors: ISSUER_NOT_FOUND, QUOTA_EXCEEDED beyond 10,000 users within the
   * issuer's longest time of a token.
   */
  public UserRevocation revokeUser(String issuer, String user) {
    RevokeUserResponse reply =
        call(
            AccessServiceGrpc.getRevokeUserMethod(),
            RevokeUserRequest.newBuilder().setIssuer(issuer).setUser(user).build(),
            WriteKind.REPEATABLE);
    return new UserRevocation(
        Instant.ofEpochMilli(reply.getRevokeTimeMs()), reply.getSilentNodeIdsList());
  }

  /** In which mode each node is, and what it has served that it would refuse if it enforced. */
  public AccessReport check() {
    return WireAccess.fromWire(
        call(
            AccessServiceGrpc.getCheckAccessMethod(),
            CheckAccessRequest.getDefaultInstance(),
            WriteKind.READ));
  }

  /**
   * Has all nodes whose {@code security.mode} is "observe" enforce rights, or observe again.
   * Errors: FEATURE_NOT_ACTIVE if the mode of the answering node rules that out, or nodes still
   * talk to each other in plain text.
   *
   * @return the ids of nodes that may not know of it yet
   */
  public List<String> enforce(boolean enforce) {
    return List.copyOf(
        call(
                AccessServiceGrpc.getEnforceAccessMethod(),
                EnforceAccessRequest.newBuilder().setEnforce(enforce).build(),
                WriteKind.REPEATABLE)
            .getSilentNodeIdsList());
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request, WriteKind kind) {
    return Caller.await(caller.call(method, request, kind, "", settings), kind != WriteKind.READ);
  }
}
