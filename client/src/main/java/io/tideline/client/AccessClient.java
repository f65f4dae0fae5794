package io.tideline.client;

import io.grpc.MethodDescriptor;
import io.tideline.client.access.AccessReport;
import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.AccountLimits;
import io.tideline.client.access.CallerInfo;
import io.tideline.client.access.Grant;
import io.tideline.client.access.NewToken;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.CheckAccessRequest;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.CreateTokenResponse;
import io.tideline.proto.v1.DescribeCallerRequest;
import io.tideline.proto.v1.DescribeCallerResponse;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.EnforceAccessRequest;
import io.tideline.proto.v1.ListAccountsRequest;
import io.tideline.proto.v1.RevokeTokenRequest;
import java.time.Duration;
import java.util.List;

/**
 * Manages accounts, their rights and their tokens. Get it from {@link TidelineClient#access()}. All
 * methods but {@link #caller} need the right SECURE.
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
    if (name.isEmpty()) {
      throw new IllegalArgumentException("the name of the account is empty");
    }
    return list(name).get(0);
  }

  private List<Account> list(String name) {
    return call(
            AccessServiceGrpc.getListAccountsMethod(),
            ListAccountsRequest.newBuilder().setName(name).build(),
            WriteKind.READ)
        .getAccountsList()
        .stream()
        .map(WireAccess::fromWire)
        .toList();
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

  /** Deletes an account with its tokens. Errors: ACCOUNT_NOT_FOUND. */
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
                .setTtlMs(ttl.isZero() ? 0 : Math.max(1, Limits.positive("ttl", ttl).toMillis()))
                .build(),
            WriteKind.SINGLE);
    return new NewToken(
        reply.getToken(), WireAccess.fromWire(reply.getInfo()), reply.getSilentNodeIdsList());
  }

  /** Deletes a token; tails that were opened with it end. Errors: TOKEN_NOT_FOUND. */
  public AccountChange revokeToken(String tokenId) {
    return WireAccess.fromWire(
        call(
            AccessServiceGrpc.getRevokeTokenMethod(),
            RevokeTokenRequest.newBuilder().setTokenId(tokenId).build(),
            WriteKind.SINGLE));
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
