package io.tideline.tools.dump;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.server.text.Controls;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashSet;
import java.util.Set;

/** Writes a dump. It neither buffers nor closes its stream. */
final class DumpWriter implements StoreSink {
  private final OutputStream out;
  private final Sha256 checksum = new Sha256();

  /** The types of the lines so far that older programs refuse. */
  private final Set<String> needs = new HashSet<>();

  /** Writes the first line. */
  DumpWriter(OutputStream out, DumpHeader header) throws IOException {
    this.out = out;
    checksum.addLine(write(HeaderLine.write(header)));
    if (header.source().hasRules()) {
      need(NewerContent.LINE_TYPE_0_7);
    }
  }

  @Override
  public void accept(StoreItem item) throws IOException {
    if (NewerContent.isIn(item)) {
      need(NewerContent.LINE_TYPE);
    }
    if (NewerContent.needs07(item)) {
      need(NewerContent.LINE_TYPE_0_7);
    }
    if (NewerContent.needs08(item)) {
      need(NewerContent.LINE_TYPE_0_8);
    }
    for (ObjectNode line : TimelineLines.write(item)) {
      checksum.addLine(write(line));
    }
  }

  @Override
  public void finish() throws IOException {
    write(Json.object().put("type", "end").put("sha256", checksum.finish()));
    out.flush();
  }

  private void need(String lineType) throws IOException {
    if (needs.add(lineType)) {
      checksum.addLine(write(Json.object().put("type", lineType)));
    }
  }

  private byte[] write(ObjectNode json) throws IOException {
    // Standard output escapes the same characters, which would change the checksum afterwards.
    byte[] line = Controls.escape(Json.write(json)).getBytes(UTF_8);
    out.write(line);
    out.write('\n');
    return line;
  }
}
