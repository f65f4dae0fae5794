/**
 * {@code tideline certs}: the command line for a cluster's CA and its certificates. They are made
 * by {@link io.tideline.server.tls.CertificateFolder}; no node is asked.
 */
@NullMarked
package io.tideline.tools.certs;

import org.jspecify.annotations.NullMarked;
