package io.tideline.server.tls;

import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.tls.ClusterTrust.Expected;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificates and keys of one node, for all its ports and all its calls to other nodes.
 *
 * <p>It looks at the files again and again, and takes new ones only if all of them are {@linkplain
 * NodeMaterial#read in order} and of the same cluster. Else it keeps the old ones, and {@linkplain
 * #warnings says so}. Every context from here follows: new connections use what is new, and old
 * ones live on.
 *
 * <p>Threading: safe for many threads. Lifetime: {@link #close} ends the looking.
 */
public final class NodeTls implements AutoCloseable {

  /** So long a node that posed as another one is told of: whoever checks hourly sees it. */
  private static final Duration IMPOSTOR_TOLD = Duration.ofHours(2);

  private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);

  /** Material, and the context of the clients' ports, with the sessions that may be resumed. */
  private record InUse(NodeMaterial material, OwnKeys keys, SSLContext forClients) {}

  private record Impostor(String text, Instant seen) {}

  private final InstantSource clock;
  private final Refusals refusals;
  private final Periodic timer;

  /** Written under the lock of this. */
  private volatile InUse inUse;

  /** Why the files are not those in use; null if they are. Written under the lock of this. */
  private volatile @Nullable String notTaken;

  /** The last one; null if there was none. */
  private volatile @Nullable Impostor impostor;

  /** Set once, while the node starts. */
  private volatile RemovedNodes removed = RemovedNodes.NONE;

  private NodeTls(InstantSource clock, NodeMaterial material, long periodMillis) {
    this.clock = clock;
    this.refusals = new Refusals(clock);
    this.inUse = inUse(material, refusals);
    this.timer =
        Scheduler.REAL.repeat(
            Thread.ofVirtual().name("tls-reload"), periodMillis, periodMillis, this::reload);
  }

  /**
   * Reads the files, and begins to look for new ones.
   *
   * @param period between two looks
   * @throws TlsException as {@link NodeMaterial#read}
   */
  public static NodeTls open(NodeMaterial.Source source, Duration period, InstantSource clock)
      throws TlsException {
    NodeMaterial material = NodeMaterial.read(source, clock.instant());
    return new NodeTls(clock, material, period.toMillis());
  }

  /** Whom the node's certificate names; the cluster never changes. */
  public CertificateIdentity.Node identity() {
    return inUse.material().identity();
  }

  /**
   * For the ports of clients. If the port asks for certificates, it accepts those of this cluster's
   * nodes and accounts; {@link CertificateIdentity#of(javax.net.ssl.SSLSession)} tells whose.
   */
  public SSLContext serverContext() {
    return new FollowingContext(() -> inUse.forClients());
  }

  /** From now on, such certificates are no member's. */
  public void refuse(RemovedNodes nodes) {
    removed = nodes;
  }

  public RemovedNodes removed() {
    return removed;
  }

  /** That of the files in use; empty if they have none. */
  public Optional<MasterKey> masterKey() {
    return inUse.material().masterKey();
  }

  /** Whether a host name is one of the public certificate. */
  public boolean isPublicName(String host) {
    return inUse.keys().isPublished(host);
  }

  /** For either end of a connection with any node of this cluster. */
  public SSLContext nodeContext() {
    return betweenNodes(Expected.NODE);
  }

  /** For a connection with this node of the cluster, and no other. */
  public SSLContext nodeContext(String nodeId) {
    return betweenNodes(Expected.node(nodeId));
  }

  /** Connections between nodes are few: each has a context of its own, and none is resumed. */
  private SSLContext betweenNodes(Expected expected) {
    return new FollowingContext(
        () -> {
          NodeMaterial material = inUse.material();
          return context(
              new OwnKeys(material.own(), Optional.empty()),
              new ClusterTrust(material, expected, removed, refusals));
        });
  }

  private static InUse inUse(NodeMaterial material, Refusals refusals) {
    OwnKeys keys = new OwnKeys(material.own(), material.published());
    // A removed node may still connect here, to be told so. Each of its calls is checked.
    ClusterTrust trust = new ClusterTrust(material, Expected.ANYBODY, RemovedNodes.NONE, refusals);
    return new InUse(material, keys, context(keys, trust));
  }

  private static SSLContext context(KeyManager keys, TrustManager trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {keys}, new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no TLS", e);
    }
  }

  /**
   * Changes nothing.
   *
   * @throws TlsException if {@link #reload} would not take the files
   */
  public void checkFiles() throws TlsException {
    var _ = readFiles();
  }

  private NodeMaterial readFiles() throws TlsException {
    CertificateIdentity.Node self = identity();
    NodeMaterial.Source source = inUse.material().source();
    NodeMaterial found = NodeMaterial.read(source, clock.instant());
    if (!found.identity().clusterId().equals(self.clusterId())) {
      throw new TlsException(
          "%s is of cluster %s, but this node is in cluster %s"
              .formatted(
                  source.folder().resolve(CertifiedKey.CERTIFICATE_FILE),
                  found.identity().clusterId(),
                  self.clusterId()));
    }
    return found;
  }

  /** Looks at the files now. */
  public synchronized void reload() {
    try {
      NodeMaterial found = readFiles();
      if (!found.equals(inUse.material())) {
        inUse = inUse(found, refusals);
        LOG.info(
            "new certificates are in use, valid until {}, with {}",
            found.expiry().end(),
            found.masterKey().map(MasterKey::toString).orElse("no master key"));
      }
      notTaken = null;
    } catch (TlsException | RuntimeException e) {
      // Whatever is in these files: an exception from here would end the looking for good.
      String why = e instanceof TlsException ? e.getMessage() : e.toString();
      String text = "keeps its old certificates, and would not start again: " + why;
      if (!text.equals(notTaken)) {
        LOG.warn("this node {}", text);
      }
      notTaken = text;
    }
  }

  /** Counts a connection that was refused, and logs why, if that was not logged just before. */
  public void refused(String reason) {
    refusals.note(reason);
  }

  /**
   * Raises the alarm: a node has sent something in another one's name.
   *
   * @param claimed the name, as it was sent
   */
  public void posed(CertificateIdentity.Node holder, String claimed) {
    String text =
        Refusals.printable(
            ("refused a message with the certificate of %s that claims to be from %s. The key of"
                    + " %1$s may be stolen: replace the CA (docs/operating/security.md)")
                .formatted(holder, claimed));
    impostor = new Impostor(text, clock.instant());
    refusals.note(text);
  }

  /** What an operator should see to, each as a sentence about this node without its subject. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    Instant now = clock.instant();
    NodeMaterial material = inUse.material();
    ending("a certificate", material.own().expiry(), now, "`tideline certs renew`", warnings);
    ending("a CA", material.caExpiry(), now, "`tideline certs renew --new-ca`", warnings);
    material
        .published()
        .ifPresent(
            key -> ending("a public certificate", key.expiry(), now, "its issuer", warnings));
    Optional.ofNullable(notTaken).ifPresent(warnings::add);
    Optional.ofNullable(impostor)
        .filter(last -> now.isBefore(last.seen().plus(IMPOSTOR_TOLD)))
        .ifPresent(last -> warnings.add(last.text()));
    return warnings;
  }

  private static void ending(
      String what, Expiry expiry, Instant now, String source, List<String> warnings) {
    if (expiry.isNear(now)) {
      Instant end = expiry.end();
      warnings.add(
          "has %s that %s at %s, and from then on new connections fail; %s makes a new one"
              .formatted(what, now.isAfter(end) ? "EXPIRED" : "expires", end, source));
    }
  }

  /** Of whichever certificate in use ends first. */
  public Expiry expiry() {
    return inUse.material().expiry();
  }

  /** Tells when the first certificate ends, and how many connections were refused. */
  public void bindTo(NodeMetrics metrics) {
    metrics.gauge(
        "tideline.certificate.expiry.timestamp",
        "When the first of this node's certificate, its public one and its CA ends",
        "seconds",
        () -> inUse.material().expiry().end().getEpochSecond());
    metrics.gauge(
        "tideline.certificate.renewal.timestamp",
        "When the first of this node's certificates and its CA should have been renewed",
        "seconds",
        () -> inUse.material().expiry().renewal().getEpochSecond());
    metrics.counter(
        "tideline.tls.refusals",
        "Certificates that were refused, and connections to the Raft port",
        refusals::count);
  }

  @Override
  public void close() {
    timer.cancel();
  }
}
