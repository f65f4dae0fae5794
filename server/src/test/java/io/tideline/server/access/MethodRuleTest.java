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
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.NeedsOption;
import io.tideline.proto.v1.TimelineServiceGrpc;
import org.junit.jupiter.api.Test;

final class MethodRuleTest {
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
