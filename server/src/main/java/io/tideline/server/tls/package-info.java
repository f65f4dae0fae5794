/**
 * TLS of a node, and the certificates for it. A certificate says who its holder is; what the holder
 * may do is decided elsewhere.
 *
 * <p>Start reading at {@link io.tideline.server.tls.CertificateIdentity}, then {@link
 * io.tideline.server.tls.NodeTls}, which holds the material of all ports. {@link
 * io.tideline.server.tls.CertificateAuthority} makes certificates. {@link
 * io.tideline.server.tls.PlainNodes} is about the one time in which nodes with TLS and without
 * talk. All cryptography and all parsing of certificates and keys is the JDK's.
 */
@NullMarked
package io.tideline.server.tls;

import org.jspecify.annotations.NullMarked;
