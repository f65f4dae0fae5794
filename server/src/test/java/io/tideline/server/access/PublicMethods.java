package io.tideline.server.access;

import com.google.common.collect.MoreCollectors;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The methods of the public protos. They are found in the sources, so none is overlooked. */
public final class PublicMethods {

  private static final Path SOURCES = Path.of("../proto/src/main/proto/tideline/v1");
  private static final Pattern SERVICE = Pattern.compile("(?m)^service (\\w+)");

  private PublicMethods() {}

  public static List<MethodDescriptor<?, ?>> all() {
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    try (Stream<Path> files = Files.list(SOURCES)) {
      for (Path file : files.toList()) {
        for (MatchResult service : SERVICE.matcher(Files.readString(file)).results().toList()) {
          Class<?> stubs = Class.forName("io.tideline.proto.v1." + service.group(1) + "Grpc");
          Object descriptor = stubs.getMethod("getServiceDescriptor").invoke(null);
          methods.addAll(((ServiceDescriptor) descriptor).getMethods());
        }
      }
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException("the protos in " + SOURCES + " cannot be listed", e);
    }
    return methods;
  }

  /** The rule of a method, by a name such as "TimelineService/Append". */
  static MethodRule ruleOf(String name) {
    return MethodRule.of(
        all().stream()
            .filter(method -> MethodRule.nameOf(method).equals(name))
            .collect(MoreCollectors.onlyElement()));
  }
}
