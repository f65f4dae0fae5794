package io.tideline.server.access;

/**
 * Who a call's credentials say that its caller is. What he may do is looked up each time, for a
 * call may last for days.
 */
public sealed interface Caller {
  /** The account whose certificate may do everything, whatever the catalog says. */
  String ADMIN = "admin";

  /** Who has shown nothing that counts. */
  String ANONYMOUS = "anonymous";

  /** In messages and in the audit log. */
  String name();

  /**
   * Has the certificate of a node of this cluster.
   *
   * @param issueTimeMillis of the certificate
   * @param isPassingOn whether the call is that of a caller whom the node has checked
   */
  record Node(String nodeId, long issueTimeMillis, boolean isPassingOn) implements Caller {
    @Override
    public String name() {
      return "node:" + nodeId;
    }
  }

  /**
   * Has the certificate of an account of this cluster, which need not exist.
   *
   * @param issueTimeMillis of the certificate
   * @param endMillis of the certificate: a connection may outlast it
   */
  record Certified(String name, long issueTimeMillis, long endMillis) implements Caller {}

  /** Has a token of an account. */
  record Bearer(String name, String tokenId) implements Caller {}

  /** Has signed a request with an access key of an account. */
  record Signer(String name, String keyId) implements Caller {}

  /** Has shown a token to the console, and has a session in its place. */
  record SignedIn(Session session) implements Caller {
    @Override
    public String name() {
      return session.bearer().name();
    }
  }

  /**
   * Has none of these.
   *
   * @param lacks in a word
   * @param problem why, and what to do
   */
  record Stranger(String lacks, String problem) implements Caller {
    /** What most lack. */
    static final String CREDENTIALS = "credentials";

    Stranger(String problem) {
      this(CREDENTIALS, problem);
    }

    @Override
    public String name() {
      return ANONYMOUS;
    }
  }
}
