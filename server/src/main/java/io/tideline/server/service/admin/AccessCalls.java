package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ACCOUNT_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ACCOUNT_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ISSUER_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ISSUER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOKEN_NOT_FOUND;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.tideline.manager.AccessImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccessOutcome;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.AddAccessKey;
import io.tideline.proto.internal.v1.AddToken;
import io.tideline.proto.internal.v1.AlterAccount;
import io.tideline.proto.internal.v1.AlterIssuer;
import io.tideline.proto.internal.v1.CatchUpRequest;
import io.tideline.proto.internal.v1.NodeAccessServiceGrpc;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.proto.internal.v1.ShowAccessRequest;
import io.tideline.proto.v1.AccessMode;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.AccountChange;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CheckAccessRequest;
import io.tideline.proto.v1.CheckAccessResponse;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.CreateAccessKeyResponse;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.CreateTokenResponse;
import io.tideline.proto.v1.DescribeCallerRequest;
import io.tideline.proto.v1.DescribeCallerResponse;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.EnforceAccessRequest;
import io.tideline.proto.v1.EnforceAccessResponse;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.IssuerChange;
import io.tideline.proto.v1.ListAccountsRequest;
import io.tideline.proto.v1.ListAccountsResponse;
import io.tideline.proto.v1.ListIssuersRequest;
import io.tideline.proto.v1.ListIssuersResponse;
import io.tideline.proto.v1.NodeAccess;
import io.tideline.proto.v1.RevokeAccessKeyRequest;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.RevokeUserResponse;
import io.tideline.server.access.AccessKeys;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.access.Tokens;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.controller.Controller;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.PartitionFailures;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.AccessValidator;
import io.tideline.server.service.validate.IssuerValidator;
import io.tideline.server.tls.MasterKey;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** AccessService, and what nodes ask each other for it. */
public final class AccessCalls {
  /** A node that is well answers within milliseconds. */
  private static final long ANSWER_MILLIS = 1_000;

  /** A change waits for other nodes for this part of its time: a second of the default 30. */
  private static final long SPREAD_DIVISOR = 30;

  private final Catalog catalog;
  private final Controller controller;
  private final Members members;
  private final Stores stores;
  private final PeerCalls peers;
  private final Doorkeeper door;
  private final RevocationCopies copies;
  private final Supplier<NodeInfo> node;
  private final int messageBytesMax;

  public AccessCalls(
      Catalog catalog,
      Controller controller,
      Members members,
      Stores stores,
      PeerCalls peers,
      Doorkeeper door,
      RevocationCopies copies,
      Supplier<NodeInfo> node,
      int messageBytesMax) {
    this.node = node;
    this.messageBytesMax = messageBytesMax;
    this.catalog = catalog;
    this.controller = controller;
    this.members = members;
    this.stores = stores;
    this.peers = peers;
    this.door = door;
    this.copies = copies;
  }

  public Reply describeCaller(DescribeCallerRequest request, CallContext context) {
    return Reply.of(
        DescribeCallerResponse.newBuilder()
            .setName(context.permit().callerName())
            .addAllGrants(context.permit().grants())
            .setMode(door.mode())
            .setClusterId(node.get().clusterId())
            .setNodeId(node.get().address().nodeId())
            .setVersion(node.get().version())
            .setMessageBytesMax(messageBytesMax)
            .build());
  }

  public Reply create(CreateAccountRequest request, CallContext context) throws Exception {
    AccessValidator.validate(request);
    OpenNodeRules.requireSecured(members, "check no account");
    Account.Builder account =
        Account.newBuilder()
            .setName(request.getName())
            .setKind(request.getKind())
            .addAllGrants(request.getGrantsList())
            .setLimits(request.getLimits());
    return changed(AccessChange.newBuilder().setCreateAccount(account), context);
  }

  public Reply list(ListAccountsRequest request, CallContext context) {
    String name = request.getName();
    if (!name.isEmpty()) {
      AccessValidator.validateName(name);
    }
    stores.awaitCurrent();
    AccessImage image = catalog.image().access();
    ListAccountsResponse.Builder reply = ListAccountsResponse.newBuilder();
    if (name.isEmpty()) {
      image.accounts().forEach(record -> reply.addAccounts(record.getAccount()));
    } else {
      AccountRecord found = image.find(name).orElseThrow(() -> notFound(name).toException());
      reply.addAccounts(found.getAccount());
    }
    return Reply.of(reply.build(), context);
  }

  public Reply alter(AlterAccountRequest request, CallContext context) throws Exception {
    AccessValidator.validate(request);
    OpenNodeRules.requireSecured(members, "obey no grant or limit");
    AlterAccount.Builder alter =
        AlterAccount.newBuilder()
            .setName(request.getName())
            .addAllRevoke(request.getRevokeList())
            .addAllGrant(request.getGrantList())
            .setLimits(request.getLimits());
    return changed(AccessChange.newBuilder().setAlterAccount(alter), context);
  }

  public Reply drop(DropAccountRequest request, CallContext context) throws Exception {
    AccessValidator.validateName(request.getName());
    return changed(AccessChange.newBuilder().setDropAccount(request.getName()), context);
  }

  public Reply createToken(CreateTokenRequest request, CallContext context) throws Exception {
    AccessValidator.validate(request);
    OpenNodeRules.requireSecured(members, "check no token");
    String token = Tokens.create(new SecureRandom());
    context.permit().note("new_token_id", Tokens.id(token));
    AddToken.Builder add =
        AddToken.newBuilder()
            .setAccount(request.getAccount())
            .setTokenId(Tokens.id(token))
            .setSha256(ByteString.copyFrom(Tokens.hash(token)))
            .setNote(Texts.shorten(request.getNote(), Integer.MAX_VALUE))
            .setTtlMs(request.getTtlMs());
    Account account = change(AccessChange.newBuilder().setAddToken(add), context).getDone();
    return Reply.of(
        CreateTokenResponse.newBuilder()
            .setToken(token)
            .setInfo(account.getTokensList().getLast())
            .addAllSilentNodeIds(spread(context))
            .build());
  }

  public Reply revokeToken(RevokeTokenRequest request, CallContext context) throws Exception {
    AccessValidator.validateTokenId(request.getTokenId());
    return changed(AccessChange.newBuilder().setRevokeToken(request.getTokenId()), context);
  }

  public Reply createAccessKey(CreateAccessKeyRequest request, CallContext context)
      throws Exception {
    AccessValidator.validate(request);
    MasterKey masterKey = sharedMasterKey();
    String id = AccessKeys.newId(new SecureRandom());
    context.permit().note("new_access_key_id", id);
    AddAccessKey.Builder add =
        AddAccessKey.newBuilder()
            .setAccount(request.getAccount())
            .setAccessKeyId(id)
            .setMasterKeyFingerprint(masterKey.fingerprint())
            .setNote(Texts.shorten(Tokens.withoutSecrets(request.getNote()), Integer.MAX_VALUE))
            .setTtlMs(request.getTtlMs());
    Account account = change(AccessChange.newBuilder().setAddAccessKey(add), context).getDone();
    return Reply.of(
        CreateAccessKeyResponse.newBuilder()
            .setSecret(AccessKeys.secretOf(id, masterKey))
            .setInfo(account.getAccessKeysList().getLast())
            .addAllSilentNodeIds(spread(context))
            .build());
  }

  /** That of all nodes that answer: an access key must not work on some of them only. */
  private MasterKey sharedMasterKey() throws InterruptedException {
    if (door.isOpen()) {
      throw noMasterKey(
          "this node is open, and takes only the access key whose id and secret are \""
              + AccessKeys.DEVELOPMENT
              + "\". Start it with certificates to make others");
    }
    MasterKey own = door.accessKeys().masterKey().orElse(null);
    List<NodeAccess> nodes = ofAllNodes().getNodesList();
    if (own != null
        && nodes.stream()
            .allMatch(one -> one.getMasterKeyFingerprint().equals(own.fingerprint()))) {
      return own;
    }
    throw noMasterKey(
        "access keys need the same %s in the tls.directory of all nodes, but %s. Run `tideline certs renew`, and copy each node's folder to it"
            .formatted(
                MasterKey.FILE,
                nodes.stream().map(AccessCalls::masterKeyText).collect(Collectors.joining(", "))));
  }

  private static String masterKeyText(NodeAccess node) {
    String fingerprint = node.getMasterKeyFingerprint();
    return node.getNodeId() + " has " + (fingerprint.isEmpty() ? "none" : fingerprint);
  }

  private static FailureException noMasterKey(String message) {
    return Failure.of(ERROR_REASON_FEATURE_NOT_ACTIVE, message)
        .withLimit(MasterKey.FILE)
        .toException();
  }

  public Reply revokeAccessKey(RevokeAccessKeyRequest request, CallContext context)
      throws Exception {
    AccessValidator.validateAccessKeyId(request.getAccessKeyId());
    return changed(AccessChange.newBuilder().setRevokeAccessKey(request.getAccessKeyId()), context);
  }

  public Reply check(CheckAccessRequest request, CallContext context) throws InterruptedException {
    return Reply.of(ofAllNodes(), context);
  }

  private CheckAccessResponse ofAllNodes() throws InterruptedException {
    Broadcast.Outcomes<NodeAccess> others =
        askOthers(
                NodeAccessServiceGrpc.getShowAccessMethod(),
                ShowAccessRequest.getDefaultInstance(),
                ANSWER_MILLIS)
            .parse(NodeAccess::parseFrom);
    List<NodeAccess> nodes = new ArrayList<>(List.of(own()));
    nodes.addAll(others.answers().values());
    nodes.sort(Comparator.comparing(NodeAccess::getNodeId));
    return CheckAccessResponse.newBuilder()
        .addAllNodes(nodes)
        .addAllSilentNodeIds(others.failedIds())
        .build();
  }

  /** Tells another node what this one knows of access. */
  public Reply showAccess(ShowAccessRequest request, CallContext context) {
    return Reply.of(own());
  }

  /** Answers another node once this one's catalog is current. */
  public Reply catchUp(CatchUpRequest request, CallContext context)
      throws InterruptedException, ExecutionException {
    if (!context.awaitRead(catalog.current())) {
      throw PartitionFailures.unavailable(0, "has no leader at the moment");
    }
    return Reply.of(copies.answer(request, context));
  }

  private NodeAccess own() {
    return NodeAccess.newBuilder()
        .setNodeId(members.self().nodeId())
        .setMode(door.mode())
        .setTakesPlainNodes(door.isOpen() || members.transport().plainNodes().areTaken())
        .setMasterKeyFingerprint(door.accessKeys().fingerprint())
        .addAllOffences(door.offences())
        .build();
  }

  public Reply enforce(EnforceAccessRequest request, CallContext context) throws Exception {
    AccessMode configured = door.configuredMode();
    if (configured == AccessMode.ACCESS_MODE_OPEN
        || (configured == AccessMode.ACCESS_MODE_ENFORCE && !request.getEnforce())) {
      String mode = Ascii.toLowerCase(Texts.of(configured));
      throw Failure.of(
              ERROR_REASON_FEATURE_NOT_ACTIVE,
              "the security.mode of this node is "
                  + mode
                  + ", which no call can change; start it with certificates and security.mode:"
                  + " observe")
          .withField("enforce")
          .withValue(mode)
          .withLimit("security.mode: observe")
          .toException();
    }
    if (request.getEnforce()) {
      requireTlsBetweenNodes();
    }
    var _ = change(AccessChange.newBuilder().setEnforce(request.getEnforce()), context);
    return Reply.of(
        EnforceAccessResponse.newBuilder().addAllSilentNodeIds(spread(context)).build());
  }

  /** A silent node need not be asked: this one takes plain text until all have had certificates. */
  private void requireTlsBetweenNodes() throws InterruptedException {
    String plain =
        ofAllNodes().getNodesList().stream()
            .filter(NodeAccess::getTakesPlainNodes)
            .map(NodeAccess::getNodeId)
            .collect(Collectors.joining(", "));
    if (!plain.isEmpty()) {
      throw Failure.of(
              ERROR_REASON_FEATURE_NOT_ACTIVE,
              "some nodes still talk to each other in plain text ("
                  + plain
                  + "); nothing was done. Restart each open node with certificates and"
                  + " security.mode: observe; `tideline access check` shows the modes")
          .withField("enforce")
          .withValue(plain)
          .withLimit("TLS between all nodes")
          .toException();
    }
  }

  public Reply createIssuer(CreateIssuerRequest request, CallContext context) throws Exception {
    Issuer settled = IssuerValidator.settled(request);
    OpenNodeRules.requireSecured(members, "obey no issuer's policy");
    return issuerChanged(AccessChange.newBuilder().setCreateIssuer(settled), context);
  }

  public Reply listIssuers(ListIssuersRequest request, CallContext context) {
    String name = request.getName();
    if (!name.isEmpty()) {
      IssuerValidator.validateName(FieldPath.of("name"), name);
    }
    stores.awaitCurrent();
    AccessImage image = catalog.image().access();
    Collection<IssuerImage> found =
        name.isEmpty()
            ? image.issuers()
            : List.of(image.issuer(name).orElseThrow(() -> noIssuer(name)));
    return Reply.of(
        ListIssuersResponse.newBuilder()
            .addAllIssuers(found.stream().map(IssuerImage::issuer).toList())
            .setClusterId(node.get().clusterId())
            .build(),
        context);
  }

  public Reply alterIssuer(AlterIssuerRequest request, CallContext context) throws Exception {
    AlterIssuer settled = IssuerValidator.settled(request);
    OpenNodeRules.requireSecured(members, "obey no issuer's policy");
    return issuerChanged(AccessChange.newBuilder().setAlterIssuer(settled), context);
  }

  public Reply dropIssuer(DropIssuerRequest request, CallContext context) throws Exception {
    IssuerValidator.validateName(FieldPath.of("name"), request.getName());
    return issuerChanged(AccessChange.newBuilder().setDropIssuer(request.getName()), context);
  }

  public Reply revokeUser(RevokeUserRequest request, CallContext context) throws Exception {
    IssuerValidator.validate(request);
    RevocationRecord revoke =
        RevocationRecord.newBuilder()
            .setIssuer(request.getIssuer())
            .setUser(request.getUser())
            .build();
    if (new VersionGate(catalog, stores).isActive(ClusterVersion.V0_8)) {
      revoke = IssuerImage.withoutName(revoke); // So the log and its archive lack the name too.
    }
    AccessOutcome outcome = change(AccessChange.newBuilder().setRevokeUser(revoke), context);
    return Reply.of(
        RevokeUserResponse.newBuilder()
            .setRevokeTimeMs(outcome.getRevoked().getTimeMs())
            .addAllSilentNodeIds(spread(context))
            .build());
  }

  private Reply issuerChanged(AccessChange.Builder change, CallContext context) throws Exception {
    Issuer issuer = change(change, context).getIssuer();
    return Reply.of(
        IssuerChange.newBuilder()
            .setIssuer(issuer)
            .addAllSilentNodeIds(spread(context))
            .setClusterId(node.get().clusterId())
            .build());
  }

  private Reply changed(AccessChange.Builder change, CallContext context) throws Exception {
    Account account = change(change, context).getDone();
    return Reply.of(
        AccountChange.newBuilder()
            .setAccount(account)
            .addAllSilentNodeIds(spread(context))
            .build());
  }

  /** Has the other nodes obey what was changed; the ids of those that may not yet. */
  private List<String> spread(CallContext context) throws InterruptedException {
    long millis = Math.max(ANSWER_MILLIS, context.millisLeft() / SPREAD_DIVISOR);
    return askOthers(
            NodeAccessServiceGrpc.getCatchUpMethod(), CatchUpRequest.getDefaultInstance(), millis)
        .failedIds();
  }

  private <Q extends MessageLite> Broadcast.Outcomes<byte[]> askOthers(
      MethodDescriptor<Q, ?> method, Q request, long millis) throws InterruptedException {
    return Broadcast.call(members.others(), peers, method, request, millis).await();
  }

  private AccessOutcome change(AccessChange.Builder change, CallContext context) throws Exception {
    AccessOutcome outcome =
        StoreCalls.outcome(controller.changeAccess(change.build()), change.build(), context)
            .outcome()
            .getAccess();
    return switch (outcome.getOutcomeCase()) {
      case DONE, SETTINGS, ISSUER, REVOKED -> {
        copies.require(change.build(), context);
        yield outcome;
      }
      case ACCOUNT_EXISTS ->
          throw Failure.of(
                  ERROR_REASON_ACCOUNT_ALREADY_EXISTS,
                  "there is an account " + outcome.getAccountExists() + "; use another name")
              .withField("name")
              .withValue(outcome.getAccountExists())
              .toException();
      case ACCOUNT_NOT_FOUND -> throw notFound(outcome.getAccountNotFound()).toException();
      case TOKEN_NOT_FOUND ->
          throw Failure.of(
                  ERROR_REASON_TOKEN_NOT_FOUND,
                  "no account has a token "
                      + outcome.getTokenNotFound()
                      + "; it is revoked already, or the id is wrong")
              .withField("token_id")
              .withValue(outcome.getTokenNotFound())
              .toException();
      case ACCESS_KEY_NOT_FOUND ->
          throw Failure.of(
                  ERROR_REASON_TOKEN_NOT_FOUND,
                  "no account has an access key "
                      + outcome.getAccessKeyNotFound()
                      + "; it is revoked already, or the id is wrong")
              .withField("access_key_id")
              .withValue(outcome.getAccessKeyNotFound())
              .toException();
      case TOKEN_ID_TAKEN, ACCESS_KEY_ID_TAKEN ->
          throw Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "the new random id is taken; nothing was done. Ask again")
              .toException();
      case TOO_MANY_ACCOUNTS ->
          throw tooMany("a cluster", outcome.getTooManyAccounts() + " accounts", "drop one");
      case TOO_MANY_GRANTS ->
          throw tooMany(
              "an account", outcome.getTooManyGrants() + " grants", "name stores by a prefix");
      case TOO_MANY_TOKENS ->
          throw tooMany("an account", outcome.getTooManyTokens() + " tokens", "revoke one");
      case TOO_MANY_ACCESS_KEYS ->
          throw tooMany(
              "an account", outcome.getTooManyAccessKeys() + " access keys", "revoke one");
      case STILL_GRANTED -> throw stillGranted(outcome.getStillGranted()).toException();
      case ISSUER_EXISTS ->
          throw Failure.of(
                  ERROR_REASON_ISSUER_ALREADY_EXISTS,
                  "there is an issuer "
                      + outcome.getIssuerExists()
                      + "; alter it, or use another name")
              .withField("name")
              .withValue(outcome.getIssuerExists())
              .toException();
      case ISSUER_NOT_FOUND -> throw noIssuer(outcome.getIssuerNotFound());
      case KEY_ID_TAKEN ->
          throw Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "the issuer has another key with the id "
                      + outcome.getKeyIdTaken()
                      + "; nothing was done. Use a new id")
              .withValue(outcome.getKeyIdTaken())
              .toException();
      case KEY_RETIRED ->
          throw Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "the key with the id "
                      + outcome.getKeyRetired()
                      + " was removed from this issuer, or dropped with one of its name. It would"
                      + " bring revoked tokens back; nothing was done. Make a new key")
              .withValue(outcome.getKeyRetired())
              .toException();
      case ACCOUNT_RETIRED -> throw new IllegalStateException("only a restore is told " + outcome);
      case TOO_MANY_ISSUERS ->
          throw tooMany("a cluster", outcome.getTooManyIssuers() + " issuers", "drop one");
      case TOO_MANY_KEYS ->
          throw tooMany("an issuer", outcome.getTooManyKeys() + " keys", "remove one");
      case TOO_MANY_REVOCATIONS ->
          throw tooMany(
              "an issuer",
              outcome.getTooManyRevocations() + " revocations",
              "lower its ttl_max_ms, after which they are forgotten, or replace its key");
      case OUTCOME_NOT_SET -> throw new IllegalStateException("the catalog answered nothing");
    };
  }

  private static Failure notFound(String name) {
    return Failure.of(
            ERROR_REASON_ACCOUNT_NOT_FOUND,
            "there is no account " + name + "; create it, or list the accounts to find the name")
        .withValue(name);
  }

  private static FailureException noIssuer(String name) {
    return Failure.of(
            ERROR_REASON_ISSUER_NOT_FOUND,
            "there is no issuer " + name + "; create it, or list the issuers to find the name")
        .withValue(name)
        .toException();
  }

  private static FailureException tooMany(String whose, String limit, String whatToDo) {
    return Failure.of(
            ERROR_REASON_QUOTA_EXCEEDED,
            whose + " may have " + limit + " at most; nothing was done; " + whatToDo)
        .withLimit(limit)
        .toException();
  }

  private static Failure stillGranted(Grant grant) {
    return Failure.of(
            ERROR_REASON_CONDITION_FAILED,
            "the account would keep the permission "
                + Ascii.toLowerCase(Texts.of(grant.getRights(0)))
                + " by its grant on "
                + grant.getStores()
                + "; nothing was done. Revoke that too, and grant what should stay")
        .withField("revoke")
        .withValue(grant.getStores());
  }
}
