package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.CaseFormat;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The protos, public and internal, only grow. The baseline has a line for each message, field, enum
 * value and method, with all that callers and stored bytes rely on. Names count too: the HTTP port
 * speaks JSON.
 */
final class ProtoBaselineTest {

  private static final Path SOURCES = Path.of("../proto/src/main/proto");
  private static final Path BASELINE = Path.of("src/test/resources/golden/protos.txt");
  private static final Pattern JAVA_PACKAGE = Pattern.compile("option java_package = \"(.+)\";");
  private static final Pattern OUTER_CLASS =
      Pattern.compile("option java_outer_classname = \"(.+)\";");

  private final Set<String> present = new TreeSet<>();

  @Test
  void nothingIsRemovedOrChangedAndAllThatIsNewIsNoted() throws Exception {
    for (Path source : sources()) {
      FileDescriptor file = compiled(source);
      file.getMessageTypes().forEach(this::note);
      file.getEnumTypes().forEach(this::note);
      file.getExtensions().forEach(this::note);
      file.getServices().forEach(this::note);
    }
    ReleasedList.check(BASELINE, present);
  }

  private static List<Path> sources() throws IOException {
    try (Stream<Path> files = Files.walk(SOURCES)) {
      return files.filter(file -> file.toString().endsWith(".proto")).toList();
    }
  }

  /** Finds the class that protoc has made of a file, so that no new file is overlooked. */
  private static FileDescriptor compiled(Path source) throws Exception {
    String text = Files.readString(source);
    Matcher javaPackage = JAVA_PACKAGE.matcher(text);
    assertThat(javaPackage.find()).as("%s names its java_package", source).isTrue();
    Matcher outer = OUTER_CLASS.matcher(text);
    String stem = source.toFile().getName().replace(".proto", "");
    String name =
        outer.find()
            ? outer.group(1)
            : CaseFormat.LOWER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, stem);
    boolean isTaken =
        Pattern.compile("(message|enum|service) " + name + " \\{").matcher(text).find();
    Class<?> made =
        Class.forName(javaPackage.group(1) + "." + name + (isTaken ? "OuterClass" : ""));
    return (FileDescriptor) made.getMethod("getDescriptor").invoke(null);
  }

  private void note(Descriptor message) {
    present.add(message.getFullName() + " message");
    message.getFields().forEach(this::note);
    message.getNestedTypes().forEach(this::note);
    message.getEnumTypes().forEach(this::note);
  }

  private void note(FieldDescriptor field) {
    OneofDescriptor oneof = field.getRealContainingOneof();
    String label = field.toProto().getProto3Optional() ? "optional " : "";
    present.add(
        field.getFullName()
            + " = "
            + field.getNumber()
            + ": "
            + (field.isRepeated() ? "repeated " : label)
            + type(field)
            + (oneof == null ? "" : " in oneof " + oneof.getName())
            + (field.toProto().hasJsonName() ? " as " + field.getJsonName() : ""));
  }

  private static String type(FieldDescriptor field) {
    if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      return (field.isMapField() ? "map " : "") + field.getMessageType().getFullName();
    }
    return field.getType() == FieldDescriptor.Type.ENUM
        ? field.getEnumType().getFullName()
        : field.getType().name().toLowerCase(Locale.ROOT);
  }

  private void note(EnumDescriptor type) {
    for (EnumValueDescriptor value : type.getValues()) {
      present.add(type.getFullName() + "." + value.getName() + " = " + value.getNumber());
    }
  }

  private void note(ServiceDescriptor service) {
    for (MethodDescriptor method : service.getMethods()) {
      present.add(
          method.getFullName()
              + (method.isClientStreaming() ? "(stream " : "(")
              + method.getInputType().getFullName()
              + (method.isServerStreaming() ? ") returns stream " : ") returns ")
              + method.getOutputType().getFullName());
    }
  }
}
