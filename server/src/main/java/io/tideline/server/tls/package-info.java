/**
 * TLS of a node, and the certificates for it. A certificate says who its holder is; what the holder
 * may do is decided elsewhere.
 *
 * <p>Start reading at {@link io.tideline.server.tls.CertificateIdentity}, then {@link
 * io.tideline.server.tls.NodeTls}, which holds the material of all ports. {@link
 * io.tideline.server.tls.CertificateAuthority} makes certificates. {@link
 * io.tideline.server.tls.PlainNodes} is about the one time in which nodes with TLS and without
 * talk. All cryptography and all parsing of certificates and keys is the JDK's.
 *
 * <h2>Versions and checks</h2>
 *
 * <p>Clients use TLS 1.3 or 1.2, and check the CA and the host name. The Tablestore gateway uses
 * 1.2, because the Java SDK can hang in 1.3. Nodes use 1.3 with each other, and check CA, cluster
 * and node id. For joining and copying files, any node's certificate suffices.
 *
 * <p>Nodes ignore each other's host names, so addresses may change. A node logs why it refuses a
 * certificate. A message in another node's name is refused, and {@code cluster health} reports it
 * for two hours. That stops a misconfigured node from voting twice, but does not contain a
 * compromised one.
 */
@NullMarked
package io.tideline.server.tls;

import org.jspecify.annotations.NullMarked;
