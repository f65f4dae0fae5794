package io.tideline.server.access;

import com.google.protobuf.DescriptorProtos.ServiceOptions;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.NeedsOption;
import io.tideline.proto.v1.UserAction;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who may call a method and how a node treats its calls, as the options of {@code needs.proto} say.
 * A method of which nothing is known has no rule, and a node that would serve it does not start.
 */
public final class MethodRule {
  /** For whom a method is. */
  public enum Audience {
    /** Health: load balancers have no credentials. */
    ANYBODY,
    /** Whoever has what it {@linkplain #need needs}. */
    ACCOUNTS,
    /** The nodes of the cluster. */
    NODES
  }

  private static final Set<String> REFLECTION =
      Set.of("grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection");

  /** Where requests name their store; the first that a request has counts. */
  private static final List<String> STORE_FIELDS = List.of("store", "inbox_store", "name");

  private static final Set<Need> UNAUDITED =
      Set.of(Need.NEED_MONITOR, Need.NEED_ANY_RIGHT, Need.NEED_IDENTITY);

  private final String name;
  private final Audience audience;
  private final Need need;
  private final @Nullable FieldDescriptor storeField;
  private final boolean isForUsers;
  private final List<UserAction> userActions;
  private final boolean isTail;
  private final @Nullable AuditRule audit;
  private final boolean managesContent;
  private final boolean readsByLease;
  private final boolean isMultiplexed;
  private final boolean countsAsTraffic;

  private MethodRule(String name, Audience audience) {
    this.name = name;
    this.audience = audience;
    this.need = Need.NEED_IDENTITY;
    this.storeField = null;
    this.isForUsers = false;
    this.userActions = List.of();
    this.isTail = false;
    this.audit = null;
    this.managesContent = false;
    this.readsByLease = false;
    this.isMultiplexed = false;
    this.countsAsTraffic = false;
  }

  private MethodRule(
      String name,
      Descriptors.MethodDescriptor method,
      Need need,
      @Nullable FieldDescriptor storeField) {
    this.name = name;
    this.audience = Audience.ACCOUNTS;
    this.need = need;
    this.storeField = storeField;
    this.isForUsers = method.getOptions().getExtension(NeedsOption.forEndUsers);
    this.userActions = List.copyOf(method.getOptions().getExtension(NeedsOption.userActions));
    this.isTail = need == Need.NEED_READ && method.isServerStreaming();
    this.audit = UNAUDITED.contains(need) ? null : AuditRules.of(name, method);
    this.managesContent = method.getOptions().getExtension(NeedsOption.managesContent);
    this.readsByLease = method.getOptions().getExtension(NeedsOption.readsByLease);
    ServiceOptions service = method.getService().getOptions();
    boolean isUnary = !method.isClientStreaming() && !method.isServerStreaming();
    this.isMultiplexed = isUnary && service.getExtension(NeedsOption.multiplexed);
    this.countsAsTraffic =
        isUnary && need != Need.NEED_ANY_RIGHT && service.getExtension(NeedsOption.countsAsTraffic);
  }

  /**
   * The rule of a method.
   *
   * @throws IllegalArgumentException if it has none
   */
  public static MethodRule of(MethodDescriptor<?, ?> method) {
    String service = Objects.requireNonNullElse(method.getServiceName(), "");
    String name = nameOf(method);
    if (service.startsWith("tideline.internal.")) {
      return new MethodRule(name, Audience.NODES);
    }
    if (service.equals("grpc.health.v1.Health")) {
      return new MethodRule(name, Audience.ANYBODY);
    }
    if (REFLECTION.contains(service)) {
      return new MethodRule(name, Audience.ACCOUNTS);
    }
    if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier proto) {
      return of(name, proto.getMethodDescriptor());
    }
    throw new IllegalArgumentException(method.getFullMethodName() + " is not of a proto");
  }

  /** As {@link #name}. */
  static String nameOf(MethodDescriptor<?, ?> method) {
    String full = method.getFullMethodName();
    return full.substring(full.lastIndexOf('.') + 1);
  }

  static MethodRule of(String name, Descriptors.MethodDescriptor method) {
    Need need = method.getOptions().getExtension(NeedsOption.needs);
    return switch (need) {
      case NEED_READ, NEED_APPEND, NEED_EDIT, NEED_MANAGE, NEED_ANY_RIGHT ->
          new MethodRule(name, method, need, storeField(method));
      case NEED_MONITOR, NEED_OPERATE, NEED_SECURE, NEED_IDENTITY ->
          new MethodRule(name, method, need, null);
      case NEED_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException(
              method.getFullName()
                  + " does not say who may call it; give it the option (tideline.v1.needs)");
    };
  }

  private static FieldDescriptor storeField(Descriptors.MethodDescriptor method) {
    return STORE_FIELDS.stream()
        .map(method.getInputType()::findFieldByName)
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    method.getFullName()
                        + " needs a permission on a store, but its request has none of the fields "
                        + STORE_FIELDS));
  }

  /** For example "TimelineService/Append". */
  public String name() {
    return name;
  }

  public Audience audience() {
    return audience;
  }

  /** What an account must have. */
  public Need need() {
    return need;
  }

  boolean isForUsers() {
    return isForUsers;
  }

  /** If there are any, an end user's rule must have one of them. */
  List<UserAction> userActions() {
    return userActions;
  }

  boolean isTail() {
    return isTail;
  }

  /** Whether it needs manage, but only works on the content of a partition. */
  boolean managesContent() {
    return managesContent;
  }

  /** Whether it reads by leases on a node that allows them. */
  public boolean readsByLease() {
    return readsByLease;
  }

  /** Whether the Multiplex streams of clients carry it. */
  public boolean isMultiplexed() {
    return isMultiplexed;
  }

  /**
   * Whether a node serves it below the floor of cluster versions. Those are the calls between
   * nodes, the calls that only describe, and those that replace or remove a lost member. For the
   * latter, a store may need fewer replicas, or must go. A home is nothing that older members could
   * apply.
   */
  public boolean isAdministration() {
    return UNAUDITED.contains(need)
        || (name.startsWith("AdminService/") && !name.equals("AdminService/SetHome"))
        || name.matches("StoreService/(Alter|Drop|Purge)Store");
  }

  /** Whether a node's traffic counts its calls. */
  public boolean countsAsTraffic() {
    return countsAsTraffic;
  }

  /** Only of a method whose calls the audit log may record. */
  AuditRule audit() {
    return Objects.requireNonNull(audit, name);
  }

  /** Whether what an account must have depends on the store. */
  public boolean isAboutAStore() {
    return storeField != null;
  }

  /** The store that a request of a method {@linkplain #isAboutAStore about one} names first. */
  public String storeOf(Message request) {
    return (String) request.getField(Objects.requireNonNull(storeField));
  }
}
