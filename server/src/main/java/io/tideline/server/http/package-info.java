/**
 * The HTTP port: the public services by the Connect protocol, tails as event streams, metrics and
 * health. {@code docs/coding/http.md} tells what callers see.
 *
 * <p>Nothing here knows what a method does or who may call it. A request becomes a gRPC {@code
 * ServerCall} ({@code HttpCall}) and runs through the same interceptors and handlers as one from
 * the gRPC port. Jetty's types stay in this package. Start reading at {@link
 * io.tideline.server.http.HttpPort}, then {@code FrontDoor}, {@code Api} and {@code HttpCall}.
 *
 * <h2>Why an adapter</h2>
 *
 * <p><b>Context.</b> Browsers cannot speak gRPC, and it is awkward for scripts. A second API would
 * need its own permissions, limits and errors, which would drift apart.
 *
 * <p><b>Choice.</b> Jetty serves the Connect protocol, derived from the protos. Each request
 * becomes a gRPC {@code ServerCall}, and passes the same interceptors and handlers. Tideline's own
 * streaming transcoder converts between JSON and the wire format.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>A separate REST API:</em> a second contract.
 *   <li><em>gRPC-web:</em> binary, so useless with {@code curl}.
 *   <li><em>The JDK's server:</em> no HTTP/2.
 *   <li><em>Netty's codecs:</em> Tideline's own protocol code would face the internet.
 *   <li><em>Protobuf's {@code JsonFormat}:</em> it builds a request's tree before the memory can be
 *       counted, and its errors name no field path. Tests use it as the reference.
 * </ul>
 *
 * <p><b>Consequences.</b> A new method is served over HTTP without further code. Request streams,
 * such as {@code Multiplex}, are the exception. The contract cannot have protobuf's well-known
 * types, or maps other than from strings to messages or bytes. {@code FewHeaders} extends an
 * internal Jetty class, so upgrading Jetty may require a change there.
 *
 * <h2>Memory</h2>
 *
 * <p>Half of {@code memory.http_bytes} is for connections, at 24 KiB each or 28 KiB with TLS. New
 * connections wait when it is full, or when they would use over half of the process's file
 * descriptors. Crafted TLS records and HTTP/2 frames can use more.
 *
 * <p>The other half is for calls and tails, at 11 to 13 KiB each, and for incoming bodies and
 * unread replies. When it is full, calls and tails fail with IN_FLIGHT_BYTES, large ones first. A
 * JSON body counts sevenfold during parsing, so one very large body can end small tails. Over
 * HTTP/1.1, a node takes up to three heartbeats to notice that a tail's reader has gone.
 *
 * <h2>Encodings</h2>
 *
 * <p>JSON is UTF-8. A byte order mark is ignored, and invalid bytes are rejected. So is another
 * {@code charset} in {@code Content-Type}, apart from the labels that libraries send by default:
 * US-ASCII, ISO-8859-1 and windows-1252.
 *
 * <h2>Readiness</h2>
 *
 * <p>A started node is ready once its replicas have caught up, or the rest have made no progress
 * for four election timeouts (20 s). It is not ready after that long without the catalog's
 * majority, unless over three quarters of its replicated partitions work.
 */
@NullMarked
package io.tideline.server.http;

import org.jspecify.annotations.NullMarked;
