package io.tideline.server.tls;

import io.tideline.proto.pem.PemReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;

/** Files of certificates and keys in the text form of RFC 7468. */
public final class Pem {

  /** Thrice all public CAs there are: a larger file was named by mistake. */
  private static final int FILE_BYTES_MAX = 1 << 20;

  private static final int LINE_CHARS = 64;

  private Pem() {}

  /** All certificates of a file, at least one. */
  public static List<X509Certificate> certificates(Path file) throws TlsException {
    try {
      return PemReader.certificates(read(file));
    } catch (IllegalArgumentException e) {
      throw new TlsException(file + " " + e.getMessage(), e);
    }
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
    try {
      return PemReader.privateKey(PemReader.text(read(file)));
    } catch (IllegalArgumentException e) {
      throw new TlsException(file + " " + e.getMessage(), e);
    }
  }

  static byte[] read(Path file) throws TlsException {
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
          file
              + " may not be read by user "
              + System.getProperty("user.name")
              + "; chown it, or let that user's group read it (Kubernetes: fsGroup)",
          e);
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
    writeSecret(file, block("PRIVATE KEY", key.getEncoded()));
  }

  static void writeSecret(Path file, String text) throws IOException {
    replace(file, text, "rw-------");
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
