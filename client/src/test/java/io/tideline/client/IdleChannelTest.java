package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A call that gRPC makes just as its channel goes idle. The race is too narrow to await. */
class IdleChannelTest {

  private final List<String> events = new ArrayList<>();

  @Test
  void anotherCallTakesItsPlace() {
    startWhereTheFirstCallFails("Resolution is pending").halfClose();

    assertThat(events).containsExactly("start 2", "half-close 2");
  }

  @Test
  void otherFailuresAreThrown() {
    assertThatThrownBy(() -> startWhereTheFirstCallFails("Already started"))
        .hasMessage("Already started");
  }

  private ClientCall<?, ?> startWhereTheFirstCallFails(String failure) {
    Channel channel =
        new Channel() {
          private int calls;

          @Override
          public <Q, R> ClientCall<Q, R> newCall(
              MethodDescriptor<Q, R> method, CallOptions options) {
            return new Call<>(++calls, failure);
          }

          @Override
          public String authority() {
            return "node";
          }
        };
    var call =
        new ClusterBinding(null)
            .interceptCall(TimelineServiceGrpc.getTailMethod(), CallOptions.DEFAULT, channel);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    return call;
  }

  private final class Call<Q, R> extends ClientCall<Q, R> {
    private final int number;
    private final String failure;

    Call(int number, String failure) {
      this.number = number;
      this.failure = failure;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      if (number == 1) {
        throw new IllegalStateException(failure);
      }
      events.add("start " + number);
    }

    @Override
    public void halfClose() {
      events.add("half-close " + number);
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {}

    @Override
    public void sendMessage(Q message) {}
  }
}
