/**
 * The Java client library of Tideline. It batches appends, retries where that is safe, and turns
 * error details into {@link io.tideline.client.TidelineException}s.
 *
 * <pre>{@code
 * try (TidelineClient client = TidelineClient.connect("node-1:7420", "node-2:7420")) {
 *   client.stores().create(
 *       StoreSpec.builder("conversations").identifierField("id", IdentifierType.STRING).build());
 *
 *   TimelineKey timeline = TimelineKey.of("conversations", "group-42");
 *   client.append(timeline, Message.builder().put("sender", "ana").put("text", "你好").build());
 *
 *   Scan history = client.scan(ScanSpec.builder(timeline).backward().limit(20).build());
 *   for (Entry entry : history) {
 *     System.out.println(entry.sequenceId() + " " + entry.message().getString("text").orElse(""));
 *   }
 * }
 * }</pre>
 *
 * <p>Start reading at {@link io.tideline.client.TidelineClient}. Inside, start at {@code
 * RetryingCall} (one call, several attempts), {@code RetryRules} (which of them are safe), {@code
 * Multiplexing} (which share a stream) and {@code AppendQueue} (how a batching appender keeps
 * order). Runs on Java 17.
 *
 * <p>The client must not use server code. It shares only the wire contract with a node.
 */
@NullMarked
package io.tideline.client;

import org.jspecify.annotations.NullMarked;
