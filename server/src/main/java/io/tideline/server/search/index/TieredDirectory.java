package io.tideline.server.search.index;

import io.tideline.lsm.fs.ColdStorage;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32;
import org.apache.lucene.codecs.Codec;
import org.apache.lucene.codecs.CodecUtil;
import org.apache.lucene.codecs.CompoundDirectory;
import org.apache.lucene.codecs.CompoundFormat;
import org.apache.lucene.codecs.FilterCodec;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.IndexFileNames;
import org.apache.lucene.index.SegmentInfo;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FilterDirectory;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexInput;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of an open index, on both media. Every segment is written to the index's own disk. The
 * compound file of a cold one then moves to cold storage, and keeps its name. So a full HDD fails
 * no merge, and a crash leaves the file whole on one disk or the other.
 *
 * <p>Threading: safe for many threads.
 */
final class TieredDirectory extends FilterDirectory {

  /** After a segment's name: its copy while that is made. A new writer deletes what is left. */
  private static final String MOVING = "_moving.tmp";

  /** Takes an HDD less time than a seek, so that others get their turn. */
  private static final int CHUNK_BYTES = 512 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(TieredDirectory.class);

  private final OpenIndex.Setting setting;
  private final Path directory;
  private final FileSystem fileSystem;
  private final ColdStorage cold;
  private final Set<HddFile> open = ConcurrentHashMap.newKeySet();

  /** Held during a move, so that closing can wait for it. */
  private final Semaphore moving = new Semaphore(1);

  private volatile boolean isStopped;
  private volatile boolean hasFailedToMove;

  TieredDirectory(OpenIndex.Setting setting, Path directory) throws IOException {
    super(IndexFiles.open(directory));
    this.setting = setting;
    this.directory = directory;
    this.fileSystem = setting.node().disks().fileSystem();
    this.cold = setting.node().disks().cold().get();
  }

  /** Lucene's own codec, which also gives each cold segment its stub, and moves it. */
  Codec codec() {
    Codec usual = Codec.getDefault();
    CompoundFormat tiered =
        new CompoundFormat() {
          @Override
          public CompoundDirectory getCompoundReader(Directory files, SegmentInfo segment)
              throws IOException {
            return usual.compoundFormat().getCompoundReader(files, segment);
          }

          @Override
          public void write(Directory files, SegmentInfo segment, IOContext context)
              throws IOException {
            usual.compoundFormat().write(files, segment, context);
            if (Segments.isCold(segment)) {
              String compound = segment.name + SegmentStub.COMPOUND;
              SegmentStub.of(files, segment).write(files, compound, context);
              moveToHdd(compound);
            }
          }
        };
    return new FilterCodec(usual.getName(), usual) {
      @Override
      public CompoundFormat compoundFormat() {
        return tiered;
      }
    };
  }

  @Override
  public IndexInput openInput(String name, IOContext context) throws IOException {
    boolean hasStub = hasStub(name);
    if (!hasStub && !(name.endsWith(SegmentStub.COMPOUND) && setting.isOnHdd())) {
      return in.openInput(name, context);
    }
    HddFile file =
        new HddFile(
            setting.node(), directory.resolve(name), hasStub ? SegmentStub.read(in, name) : null);
    open.add(file);
    return new PagedInput(
        file.path().toString(),
        file,
        0,
        file.size(),
        () -> {
          open.remove(file);
          file.forgetPages();
          file.close();
        });
  }

  private boolean hasStub(String name) {
    return name.endsWith(SegmentStub.COMPOUND) && exists(SegmentStub.nameFor(name));
  }

  private boolean exists(String name) {
    return Files.exists(directory.resolve(name), LinkOption.NOFOLLOW_LINKS);
  }

  @Override
  public long fileLength(String name) throws IOException {
    return hasStub(name) ? SegmentStub.read(in, name).size() : in.fileLength(name);
  }

  /** Each commit names all files. Those on the HDD were durable before they got their name. */
  @Override
  public void sync(Collection<String> names) throws IOException {
    in.sync(
        names.stream()
            .filter(name -> !IndexFiles.isInColdStorage(directory.resolve(name)))
            .toList());
  }

  /** The monitor keeps a move from bringing the name back. */
  @Override
  public synchronized void deleteFile(String name) throws IOException {
    in.deleteFile(name);
  }

  /**
   * Moves the compound file of a cold segment. Without room, or if the HDD fails, it stays.
   *
   * @throws IOException if the file is damaged, or the index's own disk fails
   */
  void moveToHdd(String name) throws IOException {
    Path path = directory.resolve(name);
    Path copy = directory.resolve(IndexFileNames.stripExtension(name) + MOVING);
    moving.acquireUninterruptibly();
    try {
      if (isStopped || IndexFiles.isInColdStorage(path)) {
        return;
      }
      hasFailedToMove = !tryCopy(name, copy);
      if (!hasFailedToMove && replace(name, copy)) {
        fileSystem.syncDirectory(directory);
        IOUtils.close(open.stream().filter(file -> file.path().equals(path)).toList());
      } else {
        Files.deleteIfExists(copy);
      }
    } finally {
      moving.release();
    }
  }

  boolean hasFailedToMove() {
    return hasFailedToMove;
  }

  private boolean tryCopy(String name, Path copy) throws CorruptIndexException {
    try {
      if (!exists(name) || in.fileLength(name) > setting.coldRoomBytes()) {
        return false;
      }
      try (StorageFile out = cold.create(copy)) {
        if (!scan(name, out)) {
          return false;
        }
        out.force();
      }
      fileSystem.syncDirectory(directory);
      return true;
    } catch (CorruptIndexException e) {
      throw e;
    } catch (IOException e) {
      LOG.warn("{} stays on SSD for now: {}", directory.resolve(name), e.toString());
      return false;
    }
  }

  private synchronized boolean replace(String name, Path copy) throws IOException {
    boolean isNeeded = exists(name);
    if (isNeeded) {
      fileSystem.rename(copy, directory.resolve(name));
    }
    return isNeeded;
  }

  /** Verifies the compound file of a cold segment on its disk, unless it is deleted meanwhile. */
  void verify(String name) throws IOException {
    var _ = scan(name, null);
  }

  /** Reads a file, and checks its checksum. Returns false if it is not needed any more. */
  private boolean scan(String name, @Nullable StorageFile copy) throws IOException {
    Path path = directory.resolve(name);
    try (StorageFile file = fileSystem.open(path, FileSystem.Mode.READ)) {
      long size = file.size();
      ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(size, CHUNK_BYTES));
      CRC32 crc = new CRC32();
      for (long at = 0; at < size; at += CHUNK_BYTES) {
        if (isStopped || !exists(name)) {
          return false;
        }
        int length = file.read(chunk.clear(), at);
        crc.update(chunk.slice(0, Math.clamp(size - Long.BYTES - at, 0, length)));
        if (copy != null) {
          copy.write(chunk.flip(), at);
        }
      }
      if (size < CodecUtil.footerLength() || crc.getValue() != HddFile.checksum(file, size)) {
        throw new CorruptIndexException("its checksum is wrong", path.toString());
      }
      return true;
    } catch (NoSuchFileException e) {
      if (exists(name)) {
        throw e;
      }
      return false;
    }
  }

  /** Returns when no move is under way. None begins afterwards. */
  void stopMoves() {
    isStopped = true;
    moving.acquireUninterruptibly();
    moving.release();
  }
}
