package io.tideline.server.service.rpc;

import io.grpc.ServerCallHandler;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FailureException;
import java.io.InputStream;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** A method with one reply, as {@link ServiceTable} binds it: for gRPC, and for local callers. */
public interface UnaryMethod extends ServerCallHandler<InputStream, InputStream> {

  /**
   * Runs an admitted call in this thread, which may block.
   *
   * @param context new; the caller gives back its memory
   * @throws FailureException as the method fails
   */
  Reply call(byte[] request, CallContext context, @Nullable SocketAddress caller);
}
