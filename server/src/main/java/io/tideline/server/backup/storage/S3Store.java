package io.tideline.server.backup.storage;

import com.google.common.base.Throwables;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Objects below a prefix of an S3 bucket. A large object is uploaded in parts, of which one is in
 * memory. A download that breaks off continues where it was.
 */
final class S3Store implements ObjectStore {
  static final int PART_BYTES_MIN = 8 << 20;

  /** Limits of S3. */
  private static final int PARTS_MAX = 10_000;

  private static final int PAGE_KEYS_MAX = 1_000;

  /** Of a download, without a byte in between. */
  private static final int ATTEMPTS_MAX = 3;

  private static final int FORBIDDEN = 403;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int INSUFFICIENT_STORAGE = 507;
  private static final Set<String> WRONG_REGION =
      Set.of("AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect");

  private final S3Client client;
  private final String bucket;
  private final String prefix;
  private final String location;
  private final String endpoint;
  private final int pageKeys;

  S3Store(TargetName.Bucket target, TargetSettings settings) throws TargetException {
    this(target, settings, PAGE_KEYS_MAX);
  }

  S3Store(TargetName.Bucket target, TargetSettings settings, int pageKeys) throws TargetException {
    this.bucket = target.name();
    this.prefix = target.prefix();
    this.location = target.toString();
    this.endpoint = settings.endpoint();
    this.pageKeys = pageKeys;
    this.client = S3Clients.create(location, settings);
  }

  @Override
  public String location() {
    return location;
  }

  @Override
  public void create() {}

  @Override
  public Optional<String> anyName() throws IOException {
    return call("list", "", () -> beginningWith("", pageKeys).map(Stored::name).findFirst());
  }

  /** By a listing, whose refusal tells its reason; that of a HEAD request has no body. */
  @Override
  public Optional<Stored> find(String name) throws IOException {
    return call("read", name, () -> beginningWith(name, 1).findFirst())
        .filter(first -> first.name().equals(name));
  }

  @Override
  public List<Stored> list(String folder) throws IOException {
    return call(
        "list",
        folder,
        () ->
            beginningWith(folder + "/", pageKeys)
                .sorted(Comparator.comparing(Stored::name))
                .toList());
  }

  @Override
  public List<String> folders(String folder) throws IOException {
    return call(
        "list",
        folder,
        () ->
            client
                .listObjectsV2Paginator(
                    list ->
                        list.bucket(bucket)
                            .prefix(prefix + folder + "/")
                            .delimiter("/")
                            .maxKeys(pageKeys))
                .commonPrefixes()
                .stream()
                .map(
                    found -> found.prefix().substring(prefix.length(), found.prefix().length() - 1))
                .distinct()
                .sorted()
                .toList());
  }

  /** Fetches pages as they are needed. Leaves out the empty objects that stand for folders. */
  private Stream<Stored> beginningWith(String start, int keysPerPage) {
    return client
        .listObjectsV2Paginator(
            list -> list.bucket(bucket).prefix(prefix + start).maxKeys(keysPerPage))
        .contents()
        .stream()
        .filter(object -> !object.key().endsWith("/"))
        .map(
            object ->
                new Stored(
                    object.key().substring(prefix.length()),
                    object.size(),
                    object.lastModified().toEpochMilli()));
  }

  @Override
  public Upload upload(String name, long size) {
    long partBytes = Math.max(PART_BYTES_MIN, Math.ceilDiv(size, PARTS_MAX));
    return new PartUpload(name, new byte[Math.toIntExact(Math.clamp(size, 1, partBytes))]);
  }

  @Override
  public InputStream read(String name, long offset, long length) throws IOException {
    Download download = new Download(name, offset, length);
    download.connect();
    return download;
  }

  @Override
  public void delete(String name) throws IOException {
    call("delete", name, () -> client.deleteObject(d -> d.bucket(bucket).key(prefix + name)));
  }

  @Override
  public int discardUploads(long beforeMillis) throws IOException {
    List<MultipartUpload> abandoned =
        call(
            "list the uploads of",
            "",
            () ->
                client
                    .listMultipartUploadsPaginator(l -> l.bucket(bucket).prefix(prefix))
                    .uploads()
                    .stream()
                    .filter(upload -> upload.initiated().toEpochMilli() < beforeMillis)
                    .toList());
    for (MultipartUpload upload : abandoned) {
      abort(upload.key().substring(prefix.length()), upload.uploadId());
    }
    return abandoned.size();
  }

  private void abort(String name, String uploadId) throws TargetException {
    call(
        "abort the upload of",
        name,
        () ->
            client.abortMultipartUpload(
                a -> a.bucket(bucket).key(prefix + name).uploadId(uploadId)));
  }

  @Override
  public void close() {
    client.close();
  }

  private <T> T call(String verb, String name, Supplier<T> request) throws TargetException {
    try {
      return request.get();
    } catch (SdkException | UncheckedIOException e) {
      throw failure(verb, name, e);
    }
  }

  private TargetException failure(String verb, String name, Exception cause) {
    String object = name.isEmpty() ? location : location + "/" + name;
    String attempt = "cannot " + verb + " " + object + ": " + endpoint;
    if (!(cause instanceof S3Exception refusal)) {
      return new TargetException(
          Kind.UNAVAILABLE,
          attempt + " fails with " + Throwables.getRootCause(cause) + "; check backup.s3_endpoint",
          cause);
    }
    // Only the code: the text of a refusal may quote the request, with its token.
    String code =
        refusal.awsErrorDetails() == null || refusal.awsErrorDetails().errorCode() == null
            ? "HTTP " + refusal.statusCode()
            : refusal.awsErrorDetails().errorCode();
    String answer = attempt + " answers " + code;
    if (code.equals("NoSuchKey")) {
      return new TargetException(Kind.MISSING, object + " is missing");
    } else if (code.equals("NoSuchBucket")) {
      return new TargetException(
          Kind.MISSING, endpoint + " has no bucket " + bucket + "; create it, or check the name");
    } else if (WRONG_REGION.contains(code)) {
      return new TargetException(
          Kind.INVALID,
          answer + "; set backup.s3_region and backup.s3_endpoint to the bucket's region");
    } else if (refusal.statusCode() == INSUFFICIENT_STORAGE || code.contains("Quota")) {
      return new TargetException(
          Kind.FULL, answer + ", so it is full; raise its quota, or run `tideline backup prune`");
    } else if (refusal.statusCode() == FORBIDDEN || code.contains("Token")) {
      return new TargetException(
          Kind.DENIED, answer + "; check the credentials, their rights and this machine's clock");
    }
    return new TargetException(Kind.UNAVAILABLE, answer);
  }

  private final class PartUpload implements Upload {
    private final String name;
    private final byte[] buffer;
    private final List<CompletedPart> parts = new ArrayList<>();
    private int filled;

    /** Null unless an upload in parts is open. */
    private @Nullable String uploadId;

    PartUpload(String name, byte[] buffer) {
      this.name = name;
      this.buffer = buffer;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        if (filled == buffer.length) {
          call("write", name, this::sendPart);
        }
        int count = Math.min(length - done, buffer.length - filled);
        System.arraycopy(bytes, offset + done, buffer, filled, count);
        filled += count;
        done += count;
      }
    }

    @Override
    public void commit() throws IOException {
      String key = prefix + name;
      if (uploadId == null) {
        call("write", name, () -> client.putObject(put -> put.bucket(bucket).key(key), body()));
        return;
      }
      call("write", name, this::sendPart);
      call(
          "write",
          name,
          () ->
              client.completeMultipartUpload(
                  end ->
                      end.bucket(bucket)
                          .key(key)
                          .uploadId(uploadId)
                          .multipartUpload(whole -> whole.parts(parts))));
      uploadId = null;
    }

    private CompletedPart sendPart() {
      String key = prefix + name;
      if (uploadId == null) {
        uploadId = client.createMultipartUpload(begin -> begin.bucket(bucket).key(key)).uploadId();
      }
      int number = parts.size() + 1;
      String tag =
          client
              .uploadPart(
                  p -> p.bucket(bucket).key(key).uploadId(uploadId).partNumber(number), body())
              .eTag();
      parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
      filled = 0;
      return parts.getLast();
    }

    /** Without a copy; the SDK reads it again for its signature and for each attempt. */
    private RequestBody body() {
      int length = filled;
      return RequestBody.fromContentProvider(
          () -> new ByteArrayInputStream(buffer, 0, length), length, "application/octet-stream");
    }

    @Override
    public void close() throws IOException {
      String open = uploadId;
      uploadId = null;
      if (open != null) {
        abort(name, open);
      }
    }
  }

  /** Tells a connection that ends early from an object that does, which would be damage. */
  private final class Download extends InputStream {
    private final String name;
    private long position;
    private long remaining;
    private InputStream body = InputStream.nullInputStream();

    /** Of the first answer: a later one must be of the same object. */
    private @Nullable String tag;

    Download(String name, long offset, long length) {
      this.name = name;
      this.position = offset;
      this.remaining = length;
    }

    void connect() throws TargetException {
      boolean toEnd = remaining == Long.MAX_VALUE;
      String range =
          toEnd && position == 0
              ? null
              : "bytes=" + position + "-" + (toEnd ? "" : position + remaining - 1);
      try {
        ResponseInputStream<GetObjectResponse> answer =
            client.getObject(
                get -> get.bucket(bucket).key(prefix + name).range(range).ifMatch(tag));
        body = answer;
        tag = answer.response().eTag();
        Long announced = answer.response().contentLength();
        if (announced == null) {
          answer.abort();
          throw failure("read", name, new IOException("an answer without Content-Length"));
        }
        remaining = announced;
      } catch (SdkException | UncheckedIOException e) {
        if (!(e instanceof S3Exception refusal) || refusal.statusCode() != RANGE_NOT_SATISFIABLE) {
          throw failure("read", name, e);
        }
        remaining = 0;
      }
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      for (int attempt = 1; remaining > 0; attempt++) {
        try {
          int count = body.read(bytes, offset, (int) Math.min(length, remaining));
          if (count < 0) {
            throw new EOFException("the connection ended at byte " + position);
          }
          position += count;
          remaining -= count;
          return count;
        } catch (IOException | SdkException e) {
          if (attempt == ATTEMPTS_MAX || Thread.currentThread().isInterrupted()) {
            throw failure("read", name, e);
          }
          close();
          connect();
        }
      }
      return length == 0 ? 0 : -1;
    }

    @Override
    public void close() throws TargetException {
      try {
        body.close();
      } catch (IOException | SdkException e) {
        throw failure("read", name, e);
      }
    }
  }
}
