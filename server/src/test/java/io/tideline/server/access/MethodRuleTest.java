package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodOptions;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.grpc.MethodDescriptor;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.v1.AuditedAs;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.NeedsOption;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class MethodRuleTest {
  private static final Path FACTS = Path.of("src/test/resources/golden/methods.txt");

  /** A new method shows here, so a forgotten option is seen in review. */
  @Test
  void everyMethodHasTheFactsOfTheGoldenTable() throws IOException {
    List<String> facts = PublicMethods.all().stream().map(MethodRuleTest::facts).sorted().toList();
    if ("rewrite".equals(System.getProperty("tideline.golden"))) {
      Files.write(FACTS, facts);
    }
    assertThat(facts)
        .as("rewrite %s with -Dtideline.golden=rewrite, and review the diff", FACTS)
        .isEqualTo(Files.readAllLines(FACTS));
  }

  private static String facts(MethodDescriptor<?, ?> method) {
    MethodRule rule = MethodRule.of(method);
    List<String> facts = new ArrayList<>(List.of(rule.need().name(), audit(method, rule)));
    if (NodeRights.mayPassOn(rule)) {
      facts.add("forwardable");
    }
    if (rule.readsByLease()) {
      facts.add("by lease");
    }
    if (rule.countsAsTraffic()) {
      facts.add("traffic");
    }
    if (rule.isMultiplexed()) {
      facts.add("multiplexed");
    }
    return rule.name() + ": " + String.join(", ", facts);
  }

  /** What the audit log records of an empty request. */
  private static String audit(MethodDescriptor<?, ?> method, MethodRule rule) {
    if (Set.of(Need.NEED_MONITOR, Need.NEED_ANY_RIGHT, Need.NEED_IDENTITY).contains(rule.need())) {
      return "unaudited";
    }
    return switch (rule.audit()) {
      case AuditRule.OfChange _ -> "audits the change";
      case AuditRule.OfContent content ->
          "audits content "
              + content.use().apply(Visitor.requestOf(method).build())
              + (content.reply() == null ? "" : ", audits the reply");
    };
  }

  @Test
  void anAuditedMethodMustSayWhatIsRecordedOfIt() throws Exception {
    MethodOptions.Builder options =
        MethodOptions.newBuilder().setExtension(NeedsOption.needs, Need.NEED_OPERATE);
    Descriptors.MethodDescriptor silent = method(options.build());
    Descriptors.MethodDescriptor custom =
        method(options.setExtension(NeedsOption.auditedAs, AuditedAs.AUDITED_AS_CUSTOM).build());

    assertThatThrownBy(() -> MethodRule.of("New/Call", silent))
        .hasMessageContaining("give it the option (tideline.v1.audited_as)");
    assertThatThrownBy(() -> MethodRule.of("New/Call", custom))
        .hasMessageContaining("a rule in AuditRules");
  }

  @Test
  void ruleIsWhatTheProtoSays() {
    MethodRule rule = MethodRule.of(TimelineServiceGrpc.getFanOutMethod());

    assertThat(rule.name()).isEqualTo("TimelineService/FanOut");
    assertThat(rule.need()).isEqualTo(Need.NEED_APPEND);
    assertThat(rule.storeOf(FanOutRequest.newBuilder().setInboxStore("in").build()))
        .isEqualTo("in");
  }

  @Test
  void onlyAMethodWithTheOptionIsForEndUsers() {
    assertThat(MethodRule.of(TimelineServiceGrpc.getScanMethod()).isForUsers()).isTrue();
    assertThat(MethodRule.of(TimelineServiceGrpc.getBatchReadMethod()).isForUsers()).isFalse();
    assertThat(MethodRule.of(TimelineServiceGrpc.getMultiplexMethod()).isForUsers()).isFalse();
  }

  @Test
  void tailsAreTheStreamsThatRead() {
    assertThat(MethodRule.of(TimelineServiceGrpc.getTailMethod()).isTail()).isTrue();
    assertThat(MethodRule.of(CursorServiceGrpc.getTailCursorsMethod()).isTail()).isTrue();
    assertThat(MethodRule.of(TimelineServiceGrpc.getScanMethod()).isTail()).isFalse();
  }

  @Test
  void internalMethodsAreForNodesByTheirPackage() {
    assertThat(MethodRule.of(ReplicaServiceGrpc.getWriteMethod()).audience())
        .isEqualTo(MethodRule.Audience.NODES);
  }

  @Test
  void s8MethodWithoutTheOptionHasNoRule() throws Exception {
    Descriptors.MethodDescriptor method = method(MethodOptions.getDefaultInstance());

    assertThatThrownBy(() -> MethodRule.of("New/Call", method))
        .hasMessageContaining("New.Call does not say who may call it");
  }

  @Test
  void rightOnAStoreNeedsARequestThatNamesOne() throws Exception {
    Descriptors.MethodDescriptor method =
        method(MethodOptions.newBuilder().setExtension(NeedsOption.needs, Need.NEED_READ).build());

    assertThatThrownBy(() -> MethodRule.of("New/Call", method))
        .hasMessageContaining("its request has none of the fields");
  }

  private static Descriptors.MethodDescriptor method(MethodOptions options) throws Exception {
    FileDescriptorProto file =
        FileDescriptorProto.newBuilder()
            .setName("new.proto")
            .addMessageType(DescriptorProto.newBuilder().setName("Nothing"))
            .addService(
                ServiceDescriptorProto.newBuilder()
                    .setName("New")
                    .addMethod(
                        MethodDescriptorProto.newBuilder()
                            .setName("Call")
                            .setInputType("Nothing")
                            .setOutputType("Nothing")
                            .setOptions(options)))
            .build();
    return FileDescriptor.buildFrom(file, new FileDescriptor[0])
        .getServices()
        .getFirst()
        .getMethods()
        .getFirst();
  }
}
