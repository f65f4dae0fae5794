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
 */
@NullMarked
package io.tideline.server.http;

import org.jspecify.annotations.NullMarked;
