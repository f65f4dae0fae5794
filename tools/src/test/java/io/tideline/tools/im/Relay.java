package io.tideline.tools.im;

import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicInteger;

/** Passes unary calls on to a node; a single one fails if that is wanted. */
final class Relay extends HandlerRegistry implements AutoCloseable {

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          try {
            return message.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private final ManagedChannel node;
  private final Server server;
  private final AtomicInteger callsBeforeCut = new AtomicInteger(-1);
  private volatile boolean cutCallArrives;

  Relay(String endpoint) throws IOException {
    node = Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create()).build();
    server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .fallbackHandlerRegistry(this)
            .build()
            .start();
  }

  String endpoint() {
    return "127.0.0.1:" + server.getPort();
  }

  /** One call fails after so many more: it loses its answer if it {@code arrives}, else itself. */
  void cut(int after, boolean arrives) {
    cutCallArrives = arrives;
    callsBeforeCut.set(after);
  }

  /** Whether the call meant by {@link #cut} has come. */
  boolean hasCut() {
    return callsBeforeCut.get() < 0;
  }

  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
    MethodDescriptor<byte[], byte[]> method =
        MethodDescriptor.newBuilder(BYTES, BYTES)
            .setType(MethodType.UNARY)
            .setFullMethodName(name)
            .build();
    return ServerMethodDefinition.create(
        method, ServerCalls.asyncUnaryCall((request, answer) -> pass(method, request, answer)));
  }

  private void pass(
      MethodDescriptor<byte[], byte[]> method, byte[] request, StreamObserver<byte[]> answer) {
    boolean isCut = callsBeforeCut.getAndDecrement() == 0;
    if (isCut && !cutCallArrives) {
      answer.onError(Status.UNAVAILABLE.asRuntimeException());
      return;
    }
    try {
      byte[] reply = ClientCalls.blockingUnaryCall(node, method, CallOptions.DEFAULT, request);
      if (isCut) {
        throw Status.UNAVAILABLE.asRuntimeException();
      }
      answer.onNext(reply);
      answer.onCompleted();
    } catch (StatusRuntimeException e) {
      answer.onError(e);
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
    node.shutdownNow();
  }
}
