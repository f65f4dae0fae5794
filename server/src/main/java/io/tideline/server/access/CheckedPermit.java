package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;

import com.google.common.base.Ascii;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Need;
import io.tideline.server.access.AuditLog.Begun;
import io.tideline.server.access.AuditLog.Room;
import io.tideline.server.text.Graphemes;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The permit of a call to a node that is not open. */
final class CheckedPermit implements Permit {
  /** No store has a longer name, and a request may name anything. */
  private static final int STORE_CHARS_MAX = 64;

  private final Doorkeeper door;
  private final MethodRule rule;
  private final Caller caller;
  private final @Nullable SocketAddress from;

  /** Null unless the call is audited and not answered yet. Taken by {@link #takeLine}. */
  private volatile @Nullable Begun audited;

  /** The request of a call about content that needs a line only if one of its stores says so. */
  private volatile @Nullable Supplier<Message> unaudited;

  /** Whether the audit log has counted a refusal; a batch of reads is answered all the same. */
  private volatile boolean isRefused;

  /** The last that was let pass, so that a call counts once however often it is checked. */
  private volatile Offences.@Nullable Kind passed;

  CheckedPermit(Doorkeeper door, MethodRule rule, Caller caller, @Nullable SocketAddress from) {
    this.door = door;
    this.rule = rule;
    this.caller = caller;
    this.from = from;
  }

  /** Requires all that can be known before the request has arrived. */
  void admit() {
    Standing standing = door.standingOf(caller);
    if (rule.audience() == MethodRule.Audience.NODES) {
      requireNode(standing);
      return;
    }
    require(standing, rule.isAboutAStore() ? Need.NEED_IDENTITY : rule.need(), "");
    door.noteUse(standing);
    door.usage().takeCall(standing.account());
  }

  private void requireNode(Standing standing) {
    AccessRefusal invalid = standing.invalid();
    if (caller instanceof Caller.Node && (invalid == null || NodeRights.isOpenToRemoved(rule))) {
      return;
    }
    AccessRefusal refusal =
        invalid != null
            ? invalid
            : denied(rule.name() + " is for the nodes of the cluster only", "", "node certificate");
    refuse(refusal, false);
  }

  private void require(Standing standing, Need need, String store) {
    AccessRefusal invalid = standing.invalid();
    if (!standing.meets(need, store) && !(invalid == null && isPassedOnWith(need))) {
      // No application of an open cluster needs secure, and it would outlast the observing.
      refuse(
          invalid != null ? invalid : lacks(need, shorten(store)),
          !door.isEnforcing() && rule.need() != Need.NEED_SECURE && need != Need.NEED_SECURE);
    }
  }

  private boolean isPassedOnWith(Need need) {
    return caller instanceof Caller.Node node
        && node.isPassingOn()
        && need == rule.need()
        && NodeRights.mayPassOn(rule);
  }

  private AccessRefusal lacks(Need need, String store) {
    String right =
        need == Need.NEED_ANY_RIGHT
            ? "any right"
            : Ascii.toLowerCase(need.name().substring("NEED_".length()));
    return denied(
        rule.name()
            + " needs "
            + (need == Need.NEED_ANY_RIGHT ? "a permission" : "the permission " + right)
            + (rule.isAboutAStore() ? " on store \"" + store + "\"" : " on the cluster")
            + ", which "
            + caller.name()
            + " does not have; nothing was done. `tideline account grant` gives permissions",
        store,
        right);
  }

  private static AccessRefusal denied(String message, String store, String lacks) {
    return new AccessRefusal(ERROR_REASON_PERMISSION_DENIED, message, store, lacks, 0);
  }

  private void refuse(AccessRefusal refusal, boolean isLetPass) {
    Offences.Kind kind =
        new Offences.Kind(caller.name(), address(), refusal.limit(), refusal.store());
    if (!isLetPass) {
      isRefused = true;
      door.refused(kind, rule.name(), refusal);
      throw refusal;
    }
    door.letPass(kind, !kind.equals(passed));
    passed = kind;
  }

  static String shorten(String store) {
    return Graphemes.truncate(store, STORE_CHARS_MAX, "...");
  }

  private String address() {
    return address(from);
  }

  static String address(@Nullable SocketAddress from) {
    return from instanceof InetSocketAddress ip ? ip.getHostString() : "";
  }

  @Override
  public String callerName() {
    return caller.name();
  }

  @Override
  public List<Grant> grants() {
    return door.standingOf(caller).account().getGrantsList();
  }

  @Override
  public boolean isOfANode() {
    return caller instanceof Caller.Node;
  }

  @Override
  public void accept(Message request, int requestBytes) {
    if (rule.audience() != MethodRule.Audience.NODES) {
      accept(rule.isAboutAStore() ? rule.storeOf(request) : "", () -> request, requestBytes);
    }
  }

  @Override
  public void accept(String store, Supplier<Message> request, int requestBytes) {
    Standing standing = door.standingOf(caller);
    door.usage().takeBytes(standing.account(), requestBytes);
    // All of it again: a caller may begin a call, and send its request after he has lost a right.
    require(standing, rule.need(), store);
    switch (rule.need()) {
      case NEED_MANAGE -> auditChange(request.get(), store, Room.MANAGE);
      case NEED_OPERATE -> auditChange(request.get(), store, Room.OPERATE);
      case NEED_SECURE -> auditChange(request.get(), store, Room.SECURE);
      case NEED_READ, NEED_APPEND, NEED_EDIT -> {
        if (standing.account().getKind() == AccountKind.ACCOUNT_KIND_PERSON) {
          auditContent(request.get(), store);
        } else if (!isOfANode()) {
          unaudited = request;
        }
      }
      case NEED_MONITOR, NEED_ANY_RIGHT, NEED_IDENTITY, NEED_UNSPECIFIED, UNRECOGNIZED -> {}
    }
  }

  private void auditChange(Message request, String store, Room room) {
    if (!(caller instanceof Caller.Node)) {
      audited = door.audit().begin(newLine(store).withRequest(rule.audit(), request), room);
    }
  }

  private void auditContent(Message request, String store) {
    audited = door.audit().begin(newLine(store).withRequest(rule.audit(), request), Room.CONTENT);
  }

  private synchronized void auditAfterAll() {
    Supplier<Message> waiting = unaudited;
    if (waiting != null) {
      Message request = waiting.get();
      auditContent(request, rule.storeOf(request));
      unaudited = null;
    }
  }

  /** Once, so that its room is given back once. */
  private synchronized @Nullable Begun takeLine() {
    Begun begun = audited;
    audited = null;
    unaudited = null;
    return begun;
  }

  private AuditLine newLine(String store) {
    AuditLine begun = new AuditLine(caller.name(), address(), rule.name());
    if (caller instanceof Caller.Bearer bearer) {
      begun.put("token_id", bearer.tokenId());
    } else if (caller instanceof Caller.SignedIn(Session session)) {
      begun.put("token_id", session.bearer().tokenId());
    } else if (caller instanceof Caller.Signer signer) {
      begun.put("access_key_id", signer.keyId());
    }
    if (rule.isAboutAStore()) {
      begun.addStore(shorten(store));
    }
    return begun;
  }

  @Override
  public void requireStore(String store) {
    if (rule.isAboutAStore()) {
      require(door.standingOf(caller), rule.need(), store);
      if (unaudited != null && door.auditsAll(store)) {
        auditAfterAll();
      }
      Begun begun = audited;
      if (begun != null) {
        begun.line().addStore(shorten(store));
      }
    }
  }

  @Override
  public void requireAlso(Need need, String store) {
    require(door.standingOf(caller), need, store);
  }

  @Override
  public boolean allows(Need need, String store) {
    return !door.isEnforcing() || door.standingOf(caller).meets(need, store);
  }

  @Override
  public void note(String name, String value) {
    Begun begun = audited;
    if (begun != null) {
      begun.line().put(name, value);
    }
  }

  @Override
  public void replies(byte[] reply, int size) {
    Begun begun = audited;
    if (begun != null) {
      begun.line().addReply(rule.audit(), reply, size);
    }
  }

  @Override
  public void answered(String code, long replyBytes) {
    sent(replyBytes);
    Begun begun = takeLine();
    if (begun != null && isRefused && !code.equals(Status.Code.OK.name())) {
      door.audit().forget(begun); // Refusals are counted, not written one by one.
    } else if (begun != null) {
      begun.line().put("result", code);
      door.audit().write(begun);
    }
  }

  @Override
  public boolean takeAnotherCall() {
    return door.usage().takeCallIfAny(account());
  }

  @Override
  public Runnable takeTail() {
    return door.usage().takeTail(account());
  }

  @Override
  public void requireBytes() {
    door.usage().requireBytes(account());
  }

  @Override
  public void sent(long bytes) {
    door.usage().takeBytes(account(), bytes);
  }

  private Account account() {
    return door.accountOf(caller);
  }
}
