package io.tideline.tools.data;

import io.tideline.client.StoreInfo;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import picocli.CommandLine.Option;

/** STORE and {@code --meta}: what commands about one index take. */
final class IndexTarget extends StoreTarget {
  @Option(names = "--meta", description = "The index of the timelines' meta, not of the messages.")
  private boolean meta;

  IndexKind kind() {
    return meta ? IndexKind.META : IndexKind.MESSAGES;
  }

  /** Like "the message index of store chat". */
  String name() {
    return "the " + noun(kind()) + " of store " + store();
  }

  /** The command that adds fields to it, without them. */
  static String addCommand(String store, IndexKind kind) {
    return "tideline store index add " + store + (kind == IndexKind.META ? " --meta" : "");
  }

  /** The schema of an index; the command ends if the store does not have it. */
  static IndexSchema schemaOf(StoreInfo store, IndexKind kind) {
    return store.options().index(kind).orElseThrow(() -> absent(store.name(), kind));
  }

  private static ToolException absent(String store, IndexKind kind) {
    String example =
        kind == IndexKind.META ? " name:text members:keyword" : " sender:keyword text:text";
    return new ToolException(
        ExitCode.FAILED,
        "store " + store + " has no " + noun(kind),
        "Make one, with your fields: '" + addCommand(store, kind) + example + "'.");
  }

  private static String noun(IndexKind kind) {
    return kind == IndexKind.META ? "meta index" : "message index";
  }
}
