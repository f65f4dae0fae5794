package io.tideline.server.backup.storage;

import com.google.common.base.Strings;
import com.google.common.hash.Hashing;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.Scheduler;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.Abortable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.Part;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/**
 * Objects below a prefix of an S3 bucket. A large object is uploaded in parts, of which one is in
 * memory. A download that breaks off continues where it was. Each part and each page of a listing
 * is retried by itself.
 */
final class S3Store implements ObjectStore {
  static final int PART_BYTES_MIN = 8 << 20;

  /** Limits of S3. */
  private static final int PARTS_MAX = 10_000;

  private static final int PAGE_KEYS_MAX = 1_000;

  private static final int NOT_FOUND = 404;
  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final S3Credentials credentials;
  private final S3Client client;
  private final TargetSettings.Transport transport;
  private final @Nullable String kmsKeyId;
  private final @Nullable ServerSideEncryption encryption;
  private final Retries retries;
  private final S3Requests requests;
  private final String bucket;
  private final String prefix;
  private final String location;
  private final int pageKeys;

  S3Store(TargetName.Bucket target, TargetSettings settings) throws TargetException {
    this(target, settings, PAGE_KEYS_MAX, Scheduler.REAL);
  }

  S3Store(TargetName.Bucket target, TargetSettings settings, int pageKeys, Scheduler scheduler)
      throws TargetException {
    if (settings.endpoint().isEmpty()) {
      throw new TargetException(
          Kind.INVALID,
          target
              + " needs the setting backup.s3_endpoint, for example"
              + " https://s3.eu-central-1.amazonaws.com");
    }
    this.bucket = target.name();
    this.prefix = target.prefix();
    this.location = target.toString();
    this.pageKeys = pageKeys;
    this.transport = settings.transport();
    this.kmsKeyId = Strings.emptyToNull(transport.kmsKeyId());
    this.encryption = kmsKeyId == null ? null : ServerSideEncryption.AWS_KMS;
    this.credentials = S3Credentials.of(location, settings);
    this.client = S3Clients.s3(settings, credentials::current);
    this.retries = new Retries(scheduler, settings.retryMillis());
    this.requests = new S3Requests(target, settings.endpoint(), credentials, retries);
  }

  @Override
  public String location() {
    return location;
  }

  @Override
  public void create() {}

  @Override
  public Optional<String> anyName() throws IOException {
    return objects("list", "", "", pageKeys).stream().map(Stored::name).findFirst();
  }

  /** By a listing, whose refusal tells its reason; that of a HEAD request has no body. */
  @Override
  public Optional<Stored> find(String name) throws IOException {
    return objects("read", name, name, 1).stream().filter(o -> o.name().equals(name)).findFirst();
  }

  @Override
  public List<Stored> list(String folder) throws IOException {
    return objects("list", folder, folder + "/", Integer.MAX_VALUE).stream()
        .sorted(Comparator.comparing(Stored::name))
        .toList();
  }

  @Override
  public List<String> folders(String folder) throws IOException {
    Set<String> folders = new TreeSet<>();
    Pages pages = new Pages("list", folder, listing(folder + "/", pageKeys).delimiter("/"));
    while (pages.hasNext) {
      for (CommonPrefix found : pages.next().commonPrefixes()) {
        if (isOurs(found.prefix())) {
          folders.add(found.prefix().substring(prefix.length(), found.prefix().length() - 1));
        }
      }
    }
    return List.copyOf(folders);
  }

  /** The first objects whose names begin so. Leaves out the empty ones that stand for folders. */
  private List<Stored> objects(String verb, String name, String start, int count)
      throws IOException {
    List<Stored> objects = new ArrayList<>();
    Pages pages = new Pages(verb, name, listing(start, Math.min(count, pageKeys)));
    while (pages.hasNext && objects.size() < count) {
      for (S3Object object : pages.next().contents()) {
        if (isOurs(object.key()) && !object.key().endsWith("/")) {
          describe(object).ifPresent(objects::add);
        }
      }
    }
    return objects;
  }

  private ListObjectsV2Request.Builder listing(String start, int keysPerPage) {
    return ListObjectsV2Request.builder()
        .bucket(bucket)
        .prefix(prefix + start)
        .maxKeys(keysPerPage);
  }

  private boolean isOurs(@Nullable String key) {
    return key != null && !key.isEmpty() && key.startsWith(prefix);
  }

  /** Asks for what the listing has left out: a prune must not act on a guess. */
  private Optional<Stored> describe(S3Object object) throws IOException {
    String name = object.key().substring(prefix.length());
    if (object.size() != null && object.lastModified() != null) {
      return Optional.of(new Stored(name, object.size(), object.lastModified().toEpochMilli()));
    }
    Optional<HeadObjectResponse> head =
        unless(
            NOT_FOUND,
            "read",
            name,
            () -> client.headObject(h -> h.bucket(bucket).key(object.key())));
    if (head.filter(h -> h.contentLength() == null || h.lastModified() == null).isPresent()) {
      throw lacking("read", name, "Content-Length or Last-Modified");
    }
    return head.map(h -> new Stored(name, h.contentLength(), h.lastModified().toEpochMilli()));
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
    // Unlike AWS, some servers refuse to delete what is gone, as after a lost answer.
    var _ =
        unless(
            NOT_FOUND,
            "delete",
            name,
            () -> client.deleteObject(d -> d.bucket(bucket).key(prefix + name)));
  }

  @Override
  public int discardUploads(long beforeMillis) throws IOException {
    List<MultipartUpload> uploads =
        requests.call(
            "list the uploads of",
            "",
            () ->
                client
                    .listMultipartUploadsPaginator(l -> l.bucket(bucket).prefix(prefix))
                    .uploads()
                    .stream()
                    .filter(upload -> isOurs(upload.key()) && upload.uploadId() != null)
                    .toList());
    int discarded = 0;
    for (MultipartUpload upload : uploads) {
      String name = upload.key().substring(prefix.length());
      if (timeOf(name, upload).filter(time -> time.toEpochMilli() < beforeMillis).isPresent()) {
        abort(name, upload.uploadId());
        discarded++;
      }
    }
    return discarded;
  }

  /** Its start, or else the time of its last part. An upload without either may be running. */
  private Optional<Instant> timeOf(String name, MultipartUpload upload) throws IOException {
    if (upload.initiated() != null) {
      return Optional.of(upload.initiated());
    }
    Supplier<List<Part>> parts =
        () ->
            client
                .listPartsPaginator(
                    l -> l.bucket(bucket).key(upload.key()).uploadId(upload.uploadId()))
                .parts()
                .stream()
                .toList();
    return unless(NOT_FOUND, "list the parts of", name, parts).orElse(List.of()).stream()
        .map(Part::lastModified)
        .filter(Objects::nonNull)
        .max(Comparator.naturalOrder());
  }

  private void abort(String name, String uploadId) throws IOException {
    var _ =
        unless(
            NOT_FOUND,
            "abort the upload of",
            name,
            () ->
                client.abortMultipartUpload(
                    a -> a.bucket(bucket).key(prefix + name).uploadId(uploadId)));
  }

  @Override
  public void close() {
    client.close();
    credentials.close();
  }

  /** The answer to a request; empty if it is refused with this status. */
  private <T> Optional<T> unless(int status, String verb, String name, Supplier<T> request)
      throws IOException {
    return requests.call(
        verb,
        name,
        () -> {
          try {
            return Optional.of(request.get());
          } catch (S3Exception refusal) {
            if (refusal.statusCode() != status
                || S3Requests.codeOf(refusal).equals("NoSuchBucket")) {
              throw refusal;
            }
            return Optional.empty();
          }
        });
  }

  private TargetException lacking(String verb, String name, String field) {
    return requests.failure(verb, name, new IOException("an answer without " + field));
  }

  /** The pages of one listing. */
  private final class Pages {
    private final String verb;
    private final String name;
    private final ListObjectsV2Request.Builder request;
    private boolean hasNext = true;
    private boolean lacksToken;

    Pages(String verb, String name, ListObjectsV2Request.Builder request) {
      this.verb = verb;
      this.name = name;
      this.request = request;
    }

    ListObjectsV2Response next() throws IOException {
      if (lacksToken) {
        // A prune that took a part of the backups for all would sweep the tables of the others.
        throw lacking(verb, name, "NextContinuationToken");
      }
      ListObjectsV2Response page =
          requests.call(verb, name, () -> client.listObjectsV2(request.build()));
      lacksToken = Strings.isNullOrEmpty(page.nextContinuationToken());
      hasNext = !lacksToken || Boolean.TRUE.equals(page.isTruncated());
      request.continuationToken(page.nextContinuationToken());
      return page;
    }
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
          sendPart();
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
        String md5 = md5();
        requests.upload(
            name,
            () ->
                client.putObject(
                    put ->
                        put.bucket(bucket)
                            .key(key)
                            .contentMD5(md5)
                            .serverSideEncryption(encryption)
                            .ssekmsKeyId(kmsKeyId)
                            .overrideConfiguration(S3Clients.ofUpload(transport, filled)),
                    body()));
        return;
      }
      long size = (long) parts.size() * buffer.length + filled;
      sendPart();
      AtomicInteger attempts = new AtomicInteger();
      Supplier<?> complete =
          () -> {
            attempts.incrementAndGet();
            return client.completeMultipartUpload(
                end ->
                    end.bucket(bucket)
                        .key(key)
                        .uploadId(uploadId)
                        .multipartUpload(whole -> whole.parts(parts)));
          };
      // The upload is also unknown if an attempt has completed it, and its answer was lost.
      if (unless(NOT_FOUND, "write", name, complete).isEmpty()
          && (attempts.get() == 1 || find(name).filter(made -> made.size() == size).isEmpty())) {
        throw new TargetException(
            Kind.UNAVAILABLE,
            "the server has dropped the upload of " + location + "/" + name + "; try again");
      }
      uploadId = null;
    }

    private void sendPart() throws IOException {
      String key = prefix + name;
      if (uploadId == null) {
        uploadId =
            requests
                .call(
                    "write",
                    name,
                    () ->
                        client.createMultipartUpload(
                            c ->
                                c.bucket(bucket)
                                    .key(key)
                                    .serverSideEncryption(encryption)
                                    .ssekmsKeyId(kmsKeyId)))
                .uploadId();
        if (uploadId == null) {
          throw lacking("write", name, "UploadId");
        }
      }
      int number = parts.size() + 1;
      UploadPartRequest part =
          UploadPartRequest.builder()
              .bucket(bucket)
              .key(key)
              .uploadId(uploadId)
              .partNumber(number)
              .contentMD5(md5())
              .overrideConfiguration(S3Clients.ofUpload(transport, filled))
              .build();
      String tag = requests.upload(name, () -> client.uploadPart(part, body())).eTag();
      parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
      filled = 0;
    }

    /** A bucket with Object Lock requires a checksum, and this is the one that all servers know. */
    @SuppressWarnings("deprecation") // Guava warns of MD5 as a secure hash.
    private String md5() {
      return Base64.getEncoder()
          .encodeToString(Hashing.md5().hashBytes(buffer, 0, filled).asBytes());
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
        Retries.briefly(() -> abort(name, open));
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

    void connect() throws IOException {
      boolean toEnd = remaining == Long.MAX_VALUE;
      String range =
          toEnd && position == 0
              ? null
              : "bytes=" + position + "-" + (toEnd ? "" : position + remaining - 1);
      ResponseInputStream<GetObjectResponse> answer =
          unless(
                  RANGE_NOT_SATISFIABLE,
                  "read",
                  name,
                  () ->
                      client.getObject(
                          get -> get.bucket(bucket).key(prefix + name).range(range).ifMatch(tag)))
              .orElse(null);
      if (answer == null) {
        remaining = 0;
        return;
      }
      body = answer;
      tag = answer.response().eTag();
      Long announced = answer.response().contentLength();
      if (announced == null) {
        answer.abort();
        throw lacking("read", name, "Content-Length");
      }
      remaining = announced;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      Retries.Attempts attempts = retries.begin();
      while (remaining > 0) {
        try {
          int count = body.read(bytes, offset, (int) Math.min(length, remaining));
          if (count < 0) {
            throw new EOFException("the connection ended at byte " + position);
          }
          position += count;
          remaining -= count;
          return count;
        } catch (IOException | SdkException e) {
          attempts.awaitNext(requests.failure("read", name, e));
          close();
          connect();
        }
      }
      return length == 0 ? 0 : -1;
    }

    @Override
    public void close() throws TargetException {
      // The library would first read the rest, in order to use the connection again.
      if (remaining > 0 && body instanceof Abortable download) {
        download.abort();
        return;
      }
      try {
        body.close();
      } catch (IOException | SdkException e) {
        throw requests.failure("read", name, e);
      }
    }
  }
}
