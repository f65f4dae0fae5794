package io.tideline.server.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Files of certificates and keys in the text form of RFC 7468. */
final class Pem {

  /** Thrice all public CAs there are: a larger file was named by mistake. */
  private static final int FILE_BYTES_MAX = 1 << 20;

  private static final int LINE_CHARS = 64;

  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");

  private Pem() {}

  /** All certificates of a file, at least one. */
  static List<X509Certificate> certificates(Path file) throws TlsException {
    List<X509Certificate> all;
    try {
      all =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(read(file)))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
    } catch (CertificateException e) {
      throw new TlsException(file + " is not a certificate in PEM form: " + e.getMessage(), e);
    }
    if (all.isEmpty()) {
      throw new TlsException(file + " is not a certificate in PEM form: it is empty");
    }
    return all;
  }

  /**
   * The key of a certificate.
   *
   * @param certificateFile for messages
   */
  static PrivateKey key(Path file, X509Certificate certificate, Path certificateFile)
      throws TlsException {
    PrivateKey key = key(file);
    if (!Certificates.fits(certificate, key)) {
      throw new TlsException(file + " is not the key of " + certificateFile + "; copy both");
    }
    return key;
  }

  /** An EC or RSA key. No message has anything of the file's content. */
  static PrivateKey key(Path file) throws TlsException {
    Matcher text = KEY.matcher(new String(read(file), StandardCharsets.ISO_8859_1));
    if (!text.find()) {
      throw new TlsException(
          file
              + " has no key in PKCS#8 form without a password (BEGIN PRIVATE KEY); `openssl pkcs8"
              + " -topk8 -nocrypt` converts others");
    }
    TlsException unreadable = new TlsException(file + " is damaged, or neither an EC nor RSA key");
    for (String algorithm : List.of("EC", "RSA")) {
      try {
        return KeyFactory.getInstance(algorithm)
            .generatePrivate(
                new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(text.group(1))));
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        unreadable.addSuppressed(e);
      }
    }
    throw unreadable;
  }

  private static byte[] read(Path file) throws TlsException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
      if (bytes.length > FILE_BYTES_MAX) {
        throw new TlsException(
            file + " has more than " + FILE_BYTES_MAX + " bytes: it is no certificate or key");
      }
      return bytes;
    } catch (NoSuchFileException e) {
      throw new TlsException(
          file
              + " does not exist; check the path, or copy the whole folder from where it was made."
              + " `tideline certs create` is for a cluster that has no certificates yet",
          e);
    } catch (AccessDeniedException e) {
      throw new TlsException(
          file + " may not be read by user " + System.getProperty("user.name") + "; chown it", e);
    } catch (IOException e) {
      throw new TlsException(file + " cannot be read: " + e.getMessage(), e);
    }
  }

  /** Readable by all. */
  static void write(Path file, List<X509Certificate> certificates) throws IOException {
    StringBuilder text = new StringBuilder();
    for (X509Certificate certificate : certificates) {
      try {
        text.append(block("CERTIFICATE", certificate.getEncoded()));
      } catch (CertificateEncodingException e) {
        throw new IllegalStateException("a certificate that was parsed has no encoding", e);
      }
    }
    replace(file, text.toString(), "rw-r--r--");
  }

  /** Readable by its owner alone, from the first byte on. */
  static void write(Path file, PrivateKey key) throws IOException {
    replace(file, block("PRIVATE KEY", key.getEncoded()), "rw-------");
  }

  private static String block(String label, byte[] bytes) {
    String lines = Base64.getMimeEncoder(LINE_CHARS, new byte[] {'\n'}).encodeToString(bytes);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }

  /** A node that looks meanwhile sees the old file or the new one. */
  private static void replace(Path file, String text, String permissions) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(next);
    if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createFile(
          next, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions)));
    }
    Files.writeString(
        next, text, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
