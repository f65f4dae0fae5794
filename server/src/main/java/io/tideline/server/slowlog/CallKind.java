package io.tideline.server.slowlog;

import com.google.protobuf.DescriptorProtos.MethodOptions;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.NeedsOption;

/** Which threshold of the slow log applies to a method. */
public enum CallKind {
  READ,
  WRITE,
  /** Administration, which often waits by design. */
  NEVER_SLOW;

  /** Of a method with one reply, as its proto says. */
  public static CallKind of(MethodDescriptor<?, ?> method) {
    if (!(method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier proto)) {
      throw new IllegalArgumentException(method.getFullMethodName() + " is not of a proto");
    }
    MethodOptions options = proto.getMethodDescriptor().getOptions();
    return switch (options.getExtension(NeedsOption.timedAs)) {
      case TIMED_AS_READ -> READ;
      case TIMED_AS_WRITE -> WRITE;
      case TIMED_AS_NONE -> NEVER_SLOW;
      case TIMED_AS_UNSPECIFIED, UNRECOGNIZED -> of(options.getExtension(NeedsOption.needs));
    };
  }

  private static CallKind of(Need need) {
    return switch (need) {
      case NEED_READ -> READ;
      case NEED_APPEND, NEED_EDIT -> WRITE;
      case NEED_MANAGE,
          NEED_MONITOR,
          NEED_OPERATE,
          NEED_SECURE,
          NEED_ANY_RIGHT,
          NEED_IDENTITY,
          NEED_UNSPECIFIED,
          UNRECOGNIZED ->
          NEVER_SLOW;
    };
  }
}
