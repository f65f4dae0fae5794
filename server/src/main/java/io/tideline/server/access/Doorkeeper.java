package io.tideline.server.access;

import static io.tideline.proto.v1.AccessMode.ACCESS_MODE_ENFORCE;
import static io.tideline.proto.v1.AccessMode.ACCESS_MODE_OBSERVE;
import static io.tideline.proto.v1.AccessMode.ACCESS_MODE_OPEN;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.tideline.manager.AccessImage;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.v1.AccessKeyInfo;
import io.tideline.proto.v1.AccessMode;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Offence;
import io.tideline.proto.v1.TokenInfo;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.tls.MasterKey;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Lets calls into a node, and gives each a {@link Permit}. It decides by this node's copy of the
 * catalog and asks nobody.
 *
 * <p>Threading: safe for many threads. Nothing blocks: calls are admitted on the network's thread.
 */
public final class Doorkeeper {
  /** Of a call from a page in a browser: who calls, in place of the connection's certificate. */
  public static final Attributes.Key<Caller> PAGE_CALLER = Attributes.Key.create("page-caller");

  /** How old the catalog's note of a token's last use may get: each note is a log entry. */
  private static final long USE_MILLIS = Duration.ofDays(1).toMillis();

  /** How long such a note is waited for before it is made again. */
  private static final long USE_RETRY_MILLIS = Duration.ofMinutes(1).toMillis();

  /**
   * What it needs of the cluster.
   *
   * @param accounts as this node knows them at the moment
   * @param used has the catalog note the use of a token or an access key; returns at once
   * @param auditsAll whether the store of a name has the calls of all callers audited
   * @param masterKey as this node has it at the moment
   */
  public record Cluster(
      String id,
      Supplier<AccessImage> accounts,
      Consumer<AccessChange> used,
      Predicate<String> auditsAll,
      Supplier<Optional<MasterKey>> masterKey) {}

  private final AccessMode configured;
  private final Cluster cluster;
  private final InstantSource clock;
  private final @Nullable AuditLog audit;
  private final Usage usage;
  private final KnownUsers users;
  private final long userBytes;
  private final LongAdder limitedUsers = new LongAdder();
  private final Offences offences = new Offences();
  private final Sessions sessions;
  private final AccessKeys accessKeys;

  /** When the catalog was told last that a token or an access key is in use, by its id. */
  private final Map<String, Long> toldUses = new ConcurrentHashMap<>();

  private final LongAdder unauthenticated = new LongAdder();
  private final LongAdder denied = new LongAdder();

  /**
   * @param configured the node's {@code security.mode}
   * @param audit null if, and only if, that is open
   * @param userBytes heap for what is remembered of end users
   */
  public Doorkeeper(
      AccessMode configured,
      Cluster cluster,
      InstantSource clock,
      MonotonicClock monotonic,
      @Nullable AuditLog audit,
      long userBytes) {
    if ((configured == ACCESS_MODE_OPEN) != (audit == null)) {
      throw new IllegalArgumentException("the audit log does not fit " + configured);
    }
    this.configured = configured;
    this.cluster = cluster;
    this.clock = clock;
    this.audit = audit;
    this.sessions = new Sessions(this, new FailedSignIns(monotonic));
    this.usage = new Usage(monotonic);
    this.accessKeys = new AccessKeys(this, cluster.masterKey());
    this.userBytes = userBytes;
    this.users = new KnownUsers(cluster.id(), monotonic, limitedUsers, userBytes / 2);
  }

  /** That of an open node: it looks at nothing. */
  public static Doorkeeper open() {
    return new Doorkeeper(
        ACCESS_MODE_OPEN,
        new Cluster("", () -> AccessImage.EMPTY, use -> {}, store -> false, Optional::empty),
        InstantSource.system(),
        () -> 0,
        null,
        0);
  }

  /**
   * Lets a call begin.
   *
   * @param connection has the TLS session, if there is one, and the caller's address
   * @throws AccessRefusal if it may not, whatever its request will be
   */
  public Permit admit(MethodRule rule, Metadata headers, Attributes connection) {
    if (rule.audience() == MethodRule.Audience.ANYBODY) {
      return Permit.OPEN;
    }
    if (isOpen()) {
      return admitOpen(headers);
    }
    SSLSession session = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    String userHeader = Credentials.userHeader(headers);
    if (userHeader != null) {
      return admitUser(
          rule,
          userHeader,
          session,
          CheckedPermit.address(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
    }
    return admit(
        rule,
        Credentials.identify(headers, connection, cluster.id(), accounts()),
        connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  /**
   * The same on an open node, which serves everyone.
   *
   * @throws AccessRefusal if the call has a token: its sender relies on a check that is not made
   */
  public static Permit admitOpen(Metadata headers) {
    if (Credentials.hasToken(headers)) {
      throw new AccessRefusal(
          ErrorReason.ERROR_REASON_UNAUTHENTICATED,
          "the call has a token, but this node is unsecured and checks none. Call without it, or"
              + " start the node with certificates: tls.directory, or `tideline dev --secure`",
          "",
          "a secured node",
          0);
    }
    return Permit.OPEN;
  }

  /** As {@link #admit(MethodRule, Metadata, Attributes)}, of a caller who is already identified. */
  public Permit admit(MethodRule rule, Caller caller, @Nullable SocketAddress from) {
    if (isOpen()) {
      return Permit.OPEN;
    }
    CheckedPermit permit = new CheckedPermit(this, rule, caller, from);
    permit.admit();
    return permit;
  }

  /**
   * Requires a method's right on a store, without counting a call against the caller's limits.
   *
   * @throws AccessRefusal if the caller lacks it
   */
  public void requireStore(
      MethodRule rule, Caller caller, @Nullable SocketAddress from, String store) {
    if (!isOpen()) {
      new CheckedPermit(this, rule, caller, from).requireStore(store);
    }
  }

  private Permit admitUser(
      MethodRule rule, String header, @Nullable SSLSession session, String address) {
    EndUser user;
    try {
      if (session == null) {
        // Also while it observes: as a stranger, he would be shown everything.
        throw new AccessRefusal(
            ErrorReason.ERROR_REASON_UNAUTHENTICATED,
            "the connection is not encrypted, and the token of an end user counts only over TLS;"
                + " connect with TLS",
            "",
            "TLS",
            0);
      }
      user = users.identify(header, session, address, accounts());
    } catch (AccessRefusal refusal) {
      refused(
          new Offences.Kind(Caller.ANONYMOUS, address, Caller.Stranger.CREDENTIALS, ""),
          rule.name(),
          refusal);
      throw refusal;
    }
    UserPermit permit = new UserPermit(this, rule, user, address);
    permit.admit();
    return permit;
  }

  public Sessions sessions() {
    return sessions;
  }

  public AccessKeys accessKeys() {
    return accessKeys;
  }

  /** Heap for the memberships of end users: what their tokens leave. */
  public long membershipBytes() {
    return userBytes / 2;
  }

  /** Whether it checks nobody: calls get {@link Permit#OPEN}. */
  public boolean isOpen() {
    return configured == ACCESS_MODE_OPEN;
  }

  /** The node's {@code security.mode}. */
  public AccessMode configuredMode() {
    return configured;
  }

  /** What it does at the moment. The catalog can make that stricter than configured, never less. */
  public AccessMode mode() {
    return configured == ACCESS_MODE_OBSERVE && accounts().settings().getEnforced()
        ? ACCESS_MODE_ENFORCE
        : configured;
  }

  /** Another object whenever something about accounts has changed. */
  public AccessImage accounts() {
    return cluster.accounts().get();
  }

  /** What it has let pass while it observed, the newest first. */
  public List<Offence> offences() {
    return offences.list();
  }

  /** What an operator should see to. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (mode() == ACCESS_MODE_OBSERVE) {
      warnings.add(
          "it only observes access: it serves callers without credentials or permissions. `tideline"
              + " access check` lists them, `tideline access enforce` refuses them");
    }
    if (audit != null) {
      audit.problem().ifPresent(warnings::add);
    }
    accessKeys.warning().ifPresent(warnings::add);
    return warnings;
  }

  /** Registers the counts of refusals. */
  public void bindTo(NodeMetrics metrics) {
    metrics.counter(
        "tideline.auth.failures", "Calls refused for their credentials", unauthenticated::sum);
    metrics.counter(
        "tideline.access.denied", "Calls refused for want of a permission", denied::sum);
    metrics.counter(
        "tideline.rate.limited",
        "Calls refused by a limit of their account or user",
        () -> usage.refusals() + limitedUsers.sum());
    metrics.counter(
        "tideline.user.signature.checks",
        "Signatures of end users' tokens that were checked",
        users::checks);
    metrics.gauge("tideline.user.tokens", "Tokens of end users that are known", "", users::count);
    metrics.counter(
        "tideline.audit.lost",
        "Lines of refusals that the audit log had no room for",
        () -> audit == null ? 0 : audit.lostLines());
  }

  boolean isEnforcing() {
    return mode() == ACCESS_MODE_ENFORCE;
  }

  Standing standingOf(Caller caller) {
    return Standing.of(caller, accounts(), clock);
  }

  /** Whose limits a call counts against: an empty account for those who have none. */
  Account accountOf(Caller caller) {
    return accounts()
        .find(caller.name())
        .map(AccountRecord::getAccount)
        .orElse(Account.getDefaultInstance());
  }

  long nowMillis() {
    return clock.millis();
  }

  Usage usage() {
    return usage;
  }

  boolean auditsAll(String store) {
    return cluster.auditsAll().test(store);
  }

  @Nullable AuditLog auditOrNull() {
    return audit;
  }

  AuditLog audit() {
    return Objects.requireNonNull(audit);
  }

  void noteUse(Standing standing) {
    TokenInfo token = standing.token();
    AccessKeyInfo key = standing.accessKey();
    if (token != null && isToBeNoted(token.getTokenId(), token.getLastUseTimeMs())) {
      cluster.used().accept(AccessChange.newBuilder().setTokenUsed(token.getTokenId()).build());
    } else if (key != null && isToBeNoted(key.getAccessKeyId(), key.getLastUseTimeMs())) {
      cluster
          .used()
          .accept(AccessChange.newBuilder().setAccessKeyUsed(key.getAccessKeyId()).build());
    }
  }

  private boolean isToBeNoted(String id, long lastUseMillis) {
    long now = clock.millis();
    if (now - lastUseMillis < USE_MILLIS) {
      return false;
    }
    toldUses.values().removeIf(told -> now - told >= USE_RETRY_MILLIS);
    return toldUses.putIfAbsent(id, now) == null;
  }

  void refused(Offences.Kind kind, String method, AccessRefusal refusal) {
    boolean isDenied = refusal.reason() == ErrorReason.ERROR_REASON_PERMISSION_DENIED;
    (isDenied ? denied : unauthenticated).increment();
    audit().refused(new AuditLog.Refusal(kind, method, refusal.reason()));
  }

  void letPass(Offences.Kind kind, boolean isNewCall) {
    if (isNewCall) {
      offences.add(kind, clock.millis());
    } else {
      offences.goesOn(kind, clock.millis());
    }
  }
}
