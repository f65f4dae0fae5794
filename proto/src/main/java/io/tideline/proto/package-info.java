/**
 * The room of the wire contract. Two packages below it are generated from the {@code .proto} files:
 * {@code io.tideline.proto.v1} is the public contract, {@code io.tideline.proto.internal.v1} what
 * nodes say to each other. Read the {@code .proto} files, not the Java code.
 *
 * <h2>Enums that may grow</h2>
 *
 * <p>Enum values keep their names and numbers. These enums may grow, so give a {@code switch} over
 * them a default. An older client reads a new value as follows:
 *
 * <ul>
 *   <li><b>{@code ErrorReason} ({@code ErrorCode} in Java):</b> {@code UNKNOWN_REASON} in Java,
 *       {@code OTHER} in TypeScript
 *   <li><b>{@code EntryKind}, {@code ChangeType}, {@code CoverageStatus}:</b> {@code UNKNOWN} in
 *       Java; TypeScript and Python set neither {@code change} nor {@code trimmed}
 *   <li><b>{@code DeviceEventKind}, {@code ChangeEventKind}:</b> {@code UNKNOWN} in Java, {@code
 *       other} in TypeScript and Python
 *   <li><b>{@code IndexState}, {@code PartitionAnswer}, {@code SettingEffect}, {@code
 *       ClusterEventKind}, an operation's kind, a plan's state:</b> {@code UNKNOWN}
 *   <li><b>{@code DeliveryStatus}, {@code DeliveryFinding}:</b> {@code UNRECOGNIZED}
 *   <li><b>{@code Right}:</b> absent from its grant
 *   <li><b>{@code SequenceMode}, {@code IdentifierType}, {@code StorageType}, {@code IndexKind},
 *       {@code IndexFieldType}, {@code TextAnalyzer}, {@code TextFolding}:</b> an error in Java,
 *       once a store uses it; update clients first
 * </ul>
 *
 * <p>{@code JobKind}, {@code JobState}, the topics of health, and enums that only requests carry
 * may grow too. All others are closed.
 */
@NullMarked
package io.tideline.proto;

import org.jspecify.annotations.NullMarked;
