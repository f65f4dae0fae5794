package io.tideline.server.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CreateBackupRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SendSignalRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** The methods that HTTP serves, random messages for them, and damage for their bytes. */
final class Contract {

  static final List<MethodDescriptor> METHODS =
      Stream.of(
              CreateStoreRequest.getDescriptor(),
              AppendRequest.getDescriptor(),
              Meta.getDescriptor(),
              CommitCursorsRequest.getDescriptor(),
              EraseRequest.getDescriptor(),
              ChangeMembersRequest.getDescriptor(),
              SyncInboxRequest.getDescriptor(),
              SendSignalRequest.getDescriptor(),
              ReadChangesRequest.getDescriptor(),
              LoadTimelinesRequest.getDescriptor(),
              CreateBackupRequest.getDescriptor(),
              RestoreRequest.getDescriptor(),
              SearchMessagesRequest.getDescriptor(),
              CreateTokenRequest.getDescriptor(),
              ListNodesRequest.getDescriptor())
          .flatMap(type -> type.getFile().getServices().stream())
          .flatMap(service -> service.getMethods().stream())
          .filter(method -> !method.isClientStreaming())
          .toList();

  private static final long[] EDGES = {
    0, 1, -1, 127, 128, Integer.MAX_VALUE, Integer.MIN_VALUE, Long.MAX_VALUE, Long.MIN_VALUE
  };

  private static final double[] REALS = {
    0, 0.1, -1e-300, 3e38, Double.MIN_VALUE, Double.NaN, Double.NEGATIVE_INFINITY
  };

  private static final List<String> TEXTS =
      List.of("a", "\"", "\\", "\n", "\0", "é", "天气", "😀", "\u2028", "<&>", "x".repeat(200));

  private static final List<String> SPLINTERS =
      List.of(
          "{",
          "}",
          "[",
          "]",
          ",",
          ":",
          "\"",
          "\\",
          "null",
          "true",
          "-",
          "1e999",
          "1e-999",
          ".5",
          "\\ud800",
          "\r\n",
          "\r\n\r\n",
          " ",
          "%",
          "9".repeat(30),
          "[".repeat(200));

  private Contract() {}

  static MethodDescriptor method(String name) {
    return METHODS.stream().filter(m -> m.getName().equals(name)).findFirst().orElseThrow();
  }

  static String path(MethodDescriptor method) {
    return "/" + method.getService().getFullName() + "/" + method.getName();
  }

  /** From {@code -Dseed}, else 1. */
  static long seed() {
    return Long.getLong("seed", 1);
  }

  static DynamicMessage random(Descriptor type, Random random) {
    return random(type, random, 5);
  }

  private static DynamicMessage random(Descriptor type, Random random, int depthLeft) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    boolean isMapEntry = type.getOptions().getMapEntry();
    for (FieldDescriptor field : type.getFields()) {
      boolean isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      if (!isMapEntry && (random.nextBoolean() || (isMessage && depthLeft <= 0))) {
        continue;
      }
      if (!field.isRepeated()) {
        message.setField(field, value(field, random, depthLeft));
        continue;
      }
      for (int i = random.nextInt(3); i > 0; i--) {
        Object value = value(field, random, depthLeft);
        if (field.isMapField()) {
          FieldDescriptor key = field.getMessageType().findFieldByName("key");
          DynamicMessage entry = (DynamicMessage) value;
          value = entry.toBuilder().setField(key, random.nextLong() + text(random)).build();
        }
        message.addRepeatedField(field, value);
      }
    }
    return message.build();
  }

  private static Object value(FieldDescriptor field, Random random, int depthLeft) {
    long whole = random.nextBoolean() ? EDGES[random.nextInt(EDGES.length)] : random.nextLong();
    double real = random.nextBoolean() ? REALS[random.nextInt(REALS.length)] : random.nextDouble();
    return switch (field.getJavaType()) {
      case INT -> (Object) (int) whole;
      case LONG -> (Object) whole;
      case FLOAT -> (Object) (float) Math.abs(real);
      case DOUBLE -> (Object) real;
      case BOOLEAN -> random.nextBoolean();
      case STRING -> text(random);
      case BYTE_STRING -> {
        byte[] bytes = new byte[random.nextInt(8)];
        random.nextBytes(bytes);
        yield ByteString.copyFrom(bytes);
      }
      case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(6));
      case MESSAGE -> random(field.getMessageType(), random, depthLeft - 1);
    };
  }

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(4); i > 0; i--) {
      text.append(TEXTS.get(random.nextInt(TEXTS.size())));
    }
    return text.toString();
  }

  /** Overwrites, removes, repeats or inserts something, up to three times. */
  static byte[] damage(byte[] sound, Random random) {
    ByteString bytes = ByteString.copyFrom(sound);
    for (int i = random.nextInt(1, 4); i > 0; i--) {
      int start = random.nextInt(bytes.size() + 1);
      int end = Math.min(bytes.size(), start + random.nextInt(random.nextBoolean() ? 3 : 40));
      ByteString instead =
          switch (random.nextInt(4)) {
            case 0 -> ByteString.EMPTY;
            case 1 -> ByteString.copyFrom(new byte[] {(byte) random.nextInt()});
            case 2 -> bytes.substring(start, end).concat(bytes.substring(start, end));
            default -> ByteString.copyFromUtf8(SPLINTERS.get(random.nextInt(SPLINTERS.size())));
          };
      bytes = bytes.substring(0, start).concat(instead).concat(bytes.substring(end));
    }
    return random.nextInt(10) == 0
        ? Arrays.copyOf(bytes.toByteArray(), random.nextInt(bytes.size() + 1))
        : bytes.toByteArray();
  }
}
