package io.tideline.server.access;

import static io.grpc.Status.Code.ALREADY_EXISTS;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.PERMISSION_DENIED;
import static io.grpc.Status.Code.UNAUTHENTICATED;
import static io.grpc.Status.Code.UNIMPLEMENTED;
import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_MANAGE;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.service;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.GeneratedPage;
import io.tideline.server.access.Visitor.Answer;
import io.tideline.server.access.Visitor.Way;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every method that a node serves, as every kind of caller, about his own and another store.
 * What happens must be the table in docs/reference/permissions.md, by gRPC and in each dialect of
 * HTTP.
 */
@Tag("slow")
final class AccessMatrixTest {
  /** There is no such store, so those who may do harm do none. */
  private static final String OWN = "own_store";

  private static final String OTHER = "other";
  private static final String STRANGER = "nobody";
  private static final Set<Status.Code> REFUSALS = Set.of(UNAUTHENTICATED, PERMISSION_DENIED);

  @TempDir private Path directory;

  @Test
  void s8EveryMethodAnswersEveryCallerAsTheDocsSay() throws Exception {
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), InstantSource.system())) {
      node.createStore(OTHER, SequenceMode.SEQUENCE_MODE_DENSE);
      Map<String, Visitor> all = callers(callers, node);

      Map<List<String>, Set<String>> methodsByRow =
          new TreeMap<>(Comparator.comparing(List::toString));
      for (MethodDescriptor<?, ?> method : Visitor.served(node)) {
        MethodRule rule = MethodRule.of(method);
        List<String> cells = new ArrayList<>(List.of(needs(rule)));
        for (Map.Entry<String, Visitor> caller : all.entrySet()) {
          cells.add(cell(method, rule, caller.getKey(), caller.getValue()));
        }
        methodsByRow.computeIfAbsent(cells, row -> new TreeSet<>()).add(name(method, rule));
      }

      page(all.keySet(), methodsByRow).assertIsCurrent();
    }
  }

  private static Map<String, Visitor> callers(Callers callers, TestNode node) throws Exception {
    Map<String, String> tokens = new LinkedHashMap<>();
    tokens.put("no grant", service(node, "none"));
    tokens.put("reader", service(node, "reader", on(OWN, RIGHT_READ)));
    tokens.put("writer", service(node, "writer", on("own_*", RIGHT_READ, RIGHT_APPEND)));
    tokens.put("editor", service(node, "editor", on(OWN, RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT)));
    tokens.put(
        "owner",
        service(node, "owner", on(OWN, RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT, RIGHT_MANAGE)));
    tokens.put("viewer", service(node, "viewer", on("", RIGHT_MONITOR)));
    tokens.put("operator", service(node, "operator", on("", RIGHT_MONITOR, RIGHT_OPERATE)));
    Map<String, Visitor> all = new LinkedHashMap<>();
    all.put(STRANGER, callers.visitor(node, null));
    for (Map.Entry<String, String> role : tokens.entrySet()) {
      all.put(role.getKey(), callers.visitor(node, role.getValue()));
    }
    TestIssuer app = TestIssuer.create(node, "app", InstantSource.system(), TestIssuer.own(OWN));
    all.put("end user", callers.visitor(node, app.token("ana")));
    PolicyRule acting =
        TestIssuer.member(OWN).toBuilder().addAllActions(TestIssuer.ACTIONS).build();
    TestIssuer live = TestIssuer.create(node, "live", InstantSource.system(), acting);
    all.put("end user with all actions", callers.visitor(node, live.token("ana")));
    all.put("node", callers.certifiedVisitor(node, callers.certificates().node("node-2")));
    // The last, for it drops the other store.
    all.put("admin", callers.certifiedVisitor(node, callers.certificates().account("admin")));
    return all;
  }

  private static String needs(MethodRule rule) {
    return switch (rule.audience()) {
      case ANYBODY -> "nothing";
      case NODES -> "a node's certificate";
      case ACCOUNTS ->
          rule.need().name().substring("NEED_".length()).toLowerCase(Locale.ROOT).replace('_', ' ');
    };
  }

  private static String name(MethodDescriptor<?, ?> method, MethodRule rule) {
    if (rule.audience() == MethodRule.Audience.NODES) {
      return "`tideline.internal.v1`";
    }
    return switch (method.getServiceName()) {
      case HealthGrpc.SERVICE_NAME -> "health";
      case ServerReflectionGrpc.SERVICE_NAME, "grpc.reflection.v1alpha.ServerReflection" ->
          "reflection";
      default -> method.getBareMethodName();
    };
  }

  private static String cell(
      MethodDescriptor<?, ?> method, MethodRule rule, String caller, Visitor visitor)
      throws Exception {
    boolean mayOwn = may(method, rule, OWN, caller, visitor);
    boolean mayOther = rule.isAboutAStore() ? may(method, rule, OTHER, caller, visitor) : mayOwn;
    return mayOther ? (mayOwn ? "yes" : "other") : mayOwn ? "own" : "–";
  }

  /** Asks in every way, and requires that all ways agree. */
  private static boolean may(
      MethodDescriptor<?, ?> method, MethodRule rule, String store, String caller, Visitor visitor)
      throws Exception {
    String what = "%s of %s by %s".formatted(rule.name(), store, caller);
    Message request = request(method, rule, store);
    Status.Code byGrpc = visitor.call(Way.GRPC, method, request).code();
    for (Way way : Way.of(method)) {
      if (way != Way.GRPC) {
        Answer byHttp = visitor.call(way, method, request);
        assertThat(byHttp.code())
            .as("%s, %s: %s", what, way, byHttp.text())
            .isIn(dueByHttp(method, rule, byGrpc));
      }
    }
    if (method.equals(AdminServiceGrpc.getGetNodeStatusMethod())) {
      assertThat(visitor.get("/metrics").code()).as("/metrics by %s", caller).isEqualTo(byGrpc);
    }
    if (REFUSALS.contains(byGrpc)) {
      assertThat(byGrpc)
          .as(what)
          .isEqualTo(caller.equals(STRANGER) ? UNAUTHENTICATED : PERMISSION_DENIED);
    }
    return !REFUSALS.contains(byGrpc);
  }

  /** What HTTP may answer after gRPC has answered the same request. */
  private static List<Status.Code> dueByHttp(
      MethodDescriptor<?, ?> method, MethodRule rule, Status.Code byGrpc) {
    if (!Visitor.isPublic(method)) {
      return List.of(UNIMPLEMENTED);
    }
    if (byGrpc == OK && rule.name().equals("StoreService/RecoverStore")) {
      return List.of(Status.Code.FAILED_PRECONDITION); // It is live by then.
    }
    // A store is dropped only once.
    return rule.need() == Need.NEED_MANAGE && byGrpc == OK
        ? List.of(OK, NOT_FOUND, ALREADY_EXISTS)
        : List.of(byGrpc);
  }

  /** Has nothing but the store. */
  private static Message request(MethodDescriptor<?, ?> method, MethodRule rule, String store) {
    Message.Builder request = Visitor.requestOf(method);
    if (rule.isAboutAStore()) {
      request.getDescriptorForType().getFields().stream()
          .filter(field -> field.getName().endsWith("store") || field.getName().equals("name"))
          .forEach(field -> request.setField(field, store));
    }
    return request.build();
  }

  private static GeneratedPage page(
      Set<String> callers, Map<List<String>, Set<String>> methodsByRow) {
    GeneratedPage page = new GeneratedPage("permissions.md", AccessMatrixTest.class);
    page.add(
        """
        # Permissions of each method

        This is what a secured node allows each [role](../operating/security.md#permissions), over gRPC and HTTP.
        *own* means only the granted stores, or what an end user's policy allows.
        A refusal is UNAUTHENTICATED for *nobody*, and otherwise PERMISSION_DENIED.
        """);
    List<String> headers = new ArrayList<>(List.of("methods", "need"));
    headers.addAll(callers);
    page.table(headers);
    methodsByRow.forEach(
        (cells, methods) -> {
          List<String> row = new ArrayList<>(cells);
          row.addFirst(String.join(" ", methods));
          page.row(row);
        });
    return page;
  }
}
