package io.tideline.tools.export;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Coverage;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Page;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogNote;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.transfer.ChatMapping;
import io.tideline.tools.transfer.GivenIds;
import io.tideline.tools.transfer.Tally;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One export: pages through conversations, checks their ids and writes their messages. */
final class ExportJob {
  static final int PAGE_ENTRIES = 1_000;

  /** The smallest number itself is no id: it stands before all. */
  private static final long MANUAL_ID_MIN = Long.MIN_VALUE + 1;

  private final TidelineClient client;
  private final String store;
  private final SequenceMode mode;
  private final boolean mustExist;
  private final Progress progress;
  private final Optional<ExportedMembers> members;
  private final Tally trimmed = new Tally();
  private final Tally skipped = new Tally();
  private final Tally converted = new Tally();
  private long messages;
  private long deleted;
  private long leftOutReactions;
  private long leftOutVersions;

  /**
   * @param mustExist whether a conversation without any entry is an error
   * @param members present for a messenger
   */
  ExportJob(
      TidelineClient client,
      StoreInfo store,
      boolean mustExist,
      Optional<ExportedMembers> members,
      Progress progress) {
    this.members = members;
    this.client = client;
    this.store = store.name();
    this.mode = store.options().sequenceMode();
    this.mustExist = mustExist;
    this.progress = progress;
  }

  /**
   * What was exported.
   *
   * @param conversations conversations
   * @param trimmed of those, without their beginning
   * @param messages messages
   * @param deletedEntries ids that are missing because their entries were deleted one by one; 0
   *     unless the store is DENSE, for the others leave ids unused
   * @param skipped entries that a chat log cannot hold
   * @param converted messages whose bytes, geo points or JSON values were written as strings
   * @param leftOutReactions those that no set of their message has room for
   * @param leftOutVersions of the messages' edit history
   * @param lacksMembers whether it is a messenger's, whose members could not be read
   */
  record Summary(
      long conversations,
      Tally trimmed,
      long messages,
      long deletedEntries,
      Tally skipped,
      Tally converted,
      long leftOutReactions,
      long leftOutVersions,
      boolean lacksMembers) {
    ObjectNode toJson() {
      return Json.object()
          .put("conversations", conversations)
          .put("trimmed_conversations", trimmed.count())
          .put("messages", messages)
          .put("deleted_entries", deletedEntries)
          .put("skipped_entries", skipped.count())
          .put("converted_messages", converted.count())
          .put("left_out_reactions", leftOutReactions)
          .put("left_out_versions", leftOutVersions);
    }

    /** What nobody may miss. */
    List<String> warnings() {
      List<String> warnings = new ArrayList<>();
      if (skipped.count() > 0) {
        warnings.add("warning: entries left out, because a chat log cannot hold them: " + skipped);
      }
      if (converted.count() > 0) {
        warnings.add(
            "warning: messages with bytes, geo points or JSON written as strings: " + converted);
      }
      if (leftOutReactions + leftOutVersions > 0) {
        warnings.add(
            "warning: left out %s and %s; 'tideline store dump' keeps them"
                .formatted(
                    Humans.count(leftOutReactions, "reaction"),
                    Humans.count(leftOutVersions, "earlier version")));
      }
      if (lacksMembers) {
        warnings.add(
            "warning: the log names no members, so nobody joins in its import. The store has no delivery, its users are no strings, or this account may not read its membership store.");
      }
      return warnings;
    }

    String sentence() {
      return "Exported "
          + Humans.count(messages, "message")
          + " of "
          + Humans.count(conversations, "conversation")
          + (trimmed.count() == 0
              ? "."
              : ", " + Humans.count(trimmed.count()) + " of them without their beginning.")
          + (deletedEntries == 0
              ? ""
              : " " + Humans.count(deletedEntries) + " entries had been deleted.");
    }
  }

  /** Writes all {@code conversations}, in this order. */
  Summary run(List<String> conversations, OutputStream out) throws IOException {
    long done = 0;
    for (String conversation : conversations) {
      export(conversation, out, done, conversations.size());
      done++;
    }
    if (messages == 0 && skipped.count() > 0) {
      throw new ToolException(
          ExitCode.DATA,
          "no entry is a chat message; entries: " + skipped,
          "Name the store of the conversations with --store, or read these entries with 'tideline"
              + " timeline scan'.");
    }
    return new Summary(
        conversations.size(),
        trimmed,
        messages,
        deleted,
        skipped,
        converted,
        leftOutReactions,
        leftOutVersions,
        members.filter(some -> !some.areKnown()).isPresent());
  }

  private void export(String conversation, OutputStream out, long done, long all)
      throws IOException {
    TimelineKey timeline = new TimelineKey(store, Identifier.of(conversation));
    long expected = mode == SequenceMode.MANUAL ? MANUAL_ID_MIN : 1;
    boolean isTrimmed = false;
    TimelineHead restored = null;
    ExportedReactions reactions = new ExportedReactions(client, timeline);
    Optional<ExportedThreads> threads = members.map(_ -> new ExportedThreads(client, timeline));
    if (members.isPresent()) {
      writeLine(members.get().begin(conversation).toJson(), out);
    }
    Coverage coverage;
    do {
      Page page =
          client.scanPage(ScanSpec.builder(timeline).from(expected).pageSize(PAGE_ENTRIES).build());
      coverage = page.coverage();
      if (mustExist && !coverage.timelineExists()) {
        throw new ToolException(
            ExitCode.FAILED,
            "store " + store + " has no conversation '" + conversation + "'",
            "See which there are: 'tideline timeline list " + store + "'.");
      }
      if (restored == null && coverage.epoch() > 0) {
        restored = client.head(timeline);
      }
      if (coverage.isTrimmed()) {
        // In a MANUAL store entries expire anywhere, so that each page may say so.
        expected = Math.max(expected, coverage.firstRetainedSequenceId());
        isTrimmed = true;
      }
      for (Entry entry : page.entries()) {
        requireAbove(conversation, expected - 1, entry.sequenceId());
        write(conversation, entry, reactions, threads, out);
        countDeleted(entry.sequenceId() - expected, restored);
        expected = entry.sequenceId() + 1;
      }
      double ofThis =
          coverage.hasMore()
              ? Math.max(0, expected - 1.0) / Math.max(1, coverage.lastSequenceId())
              : 1;
      progress.update(messages, (done + ofThis) / all);
    } while (coverage.hasMore());
    countDeleted(coverage.lastSequenceId() + 1 - expected, restored);
    for (LogNote.Member member : members.map(some -> some.end(conversation)).orElse(List.of())) {
      writeLine(member.toJson(), out);
    }
    if (isTrimmed) {
      trimmed.add("'" + conversation + "'");
    }
  }

  /**
   * Consecutive ids have no entries. Only a DENSE store has given them.
   *
   * @param restored the head of a timeline that may have skipped ids
   */
  private void countDeleted(long ids, @Nullable TimelineHead restored) {
    if (mode == SequenceMode.DENSE) {
      deleted += restored == null ? ids : GivenIds.among(ids, restored);
    }
  }

  private static void requireAbove(String conversation, long last, long found) {
    if (found <= last) {
      throw new ToolException(
          ExitCode.DATA,
          "conversation '" + conversation + "' has id " + found + " after id " + last,
          "Ids of a timeline rise: stop the node and run 'tideline inspect --verify'.");
    }
  }

  private void write(
      String conversation,
      Entry entry,
      ExportedReactions reactions,
      Optional<ExportedThreads> threads,
      OutputStream out)
      throws IOException {
    if (entry.kind() != EntryKind.MESSAGE || entry.recalled()) {
      return;
    }
    ExportedReactions.Merged merged = reactions.mergeInto(entry);
    Message.Builder message =
        threads.map(all -> all.link(entry, merged.message())).orElse(merged.message()).toBuilder();
    entry.ttl().ifPresent(ttl -> message.put(LogNote.TTL_MILLIS, ttl.toMillis()));
    ChatMessage chat;
    try {
      chat = ChatMapping.toChat(conversation, message.build(), entry.appendTime());
    } catch (MalformedLineException notChat) {
      skipped.add(place(conversation, entry) + ": " + notChat.reason());
      return;
    }
    if (ChatMapping.losesTypes(entry.message())) {
      converted.add(place(conversation, entry));
    }
    writeLine(chat.toJson(), out);
    members.ifPresent(all -> all.exported(entry.sequenceId(), chat.timeMillis()));
    messages++;
    leftOutReactions += merged.leftOutCount();
    leftOutVersions += entry.earlier().size();
  }

  private static void writeLine(String json, OutputStream out) throws IOException {
    out.write(json.getBytes(StandardCharsets.UTF_8));
    out.write('\n');
  }

  private static String place(String conversation, Entry entry) {
    return "entry " + entry.sequenceId() + " of '" + conversation + "'";
  }
}
