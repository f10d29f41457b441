package io.scrimplb.app.files.server;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Buffer;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * Detects changes to files with inotify. Setting up a watch may block on the disk, but checking for changes does not.
 * Uses one inotify descriptor for the life of the process, and no thread. Thread-safe; the lock is never held during
 * disk I/O.
 *
 * <p>The JDK's {@code WatchService} is unsuitable because it delivers events late, on a background thread. A request
 * just after a deployment could get a stale file, and one hung disk would block that thread for all sites. This class
 * calls the service's native methods directly instead, and so sees each change immediately.
 */
final class ChangeWatcher {
    /**
     * Maximum number of inotify watches. At this limit, the watcher starts afresh: it removes all watches and reports
     * every watched file as changed. The value is half of the smallest default for {@code fs.inotify.max_user_watches}.
     */
    static final int MAX_WATCHES = 4096;

    /**
     * The file system types on which inotify reports every change. Network and FUSE file systems can change without the
     * kernel noticing.
     */
    private static final Set<String> LOCAL_TYPES =
            Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs", "overlay", "squashfs", "erofs");

    /** Maximum number of symlinks to follow while resolving a path. Linux has the same limit. */
    private static final int MAX_LINKS = 40;

    private static final int MAX_PATH_BYTES = 4096;

    /** IN_DELETE_SELF and IN_MOVE_SELF, which report that a file or directory has been replaced. */
    private static final int IDENTITY_EVENTS = 0x400 | 0x800;

    /**
     * The events that report any change: {@code IDENTITY_EVENTS} plus IN_MODIFY, IN_ATTRIB, IN_CLOSE_WRITE,
     * IN_MOVED_FROM, IN_MOVED_TO, IN_CREATE and IN_DELETE.
     */
    private static final int CONTENT_EVENTS = IDENTITY_EVENTS | 0x2 | 0x4 | 0x8 | 0x40 | 0x80 | 0x100 | 0x200;

    /** IN_DONT_FOLLOW, IN_MASK_ADD and IN_ONESHOT. A watch ends with its first event, so events cannot pile up. */
    private static final int FLAGS = 0x0200_0000 | 0x2000_0000 | 0x8000_0000;

    /** The size of {@code struct inotify_event}. It starts with the watch ID and ends with the length of a name. */
    private static final int EVENT_BYTES = 16;

    private static final ThreadLocal<ByteBuffer> NATIVE_PATH =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(MAX_PATH_BYTES));

    private static final class Watch {
        volatile boolean changed;

        /** The type of the file system, or an empty string until it has been looked up. */
        volatile String fileSystem = "";
    }

    private final Method addWatch = nativeMethod("inotifyAddWatch", int.class, long.class, int.class);
    private final Method removeWatch = nativeMethod("inotifyRmWatch", int.class, int.class);
    private final FileDescriptor inotify;
    private final ByteBuffer events = ByteBuffer.allocateDirect(4096).order(ByteOrder.nativeOrder());
    private final Map<Integer, Watch> watches = new HashMap<>();
    private long eventCount;

    private ChangeWatcher() throws ReflectiveOperationException {
        Method configureBlocking = nativeMethod("configureBlocking", int.class, boolean.class);
        inotify = new FileDescriptor((int) nativeMethod("inotifyInit").invoke(null));
        configureBlocking.invoke(null, inotify.intValue(), false);
    }

    /** Returns a watcher, or empty if this system or JVM provides no access to inotify. */
    static Optional<ChangeWatcher> open() {
        try {
            return Epoll.isAvailable() ? Optional.of(new ChangeWatcher()) : Optional.empty();
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            LoggerFactory.getLogger(ChangeWatcher.class)
                    .info(
                            "static files are not cached, because inotify is not available: {}",
                            String.valueOf(e.getCause() == null ? e : e.getCause()));
            return Optional.empty();
        }
    }

    private static Method nativeMethod(String name, Class<?>... parameters) throws ReflectiveOperationException {
        Method method = Class.forName("sun.nio.fs.LinuxWatchService").getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }

    /**
     * Starts watching {@code files} and their parent directories up to {@code root}. Also watches each directory and
     * symlink in the path of {@code root} itself. Blocks.
     *
     * @param files the real paths of the files
     * @throws IOException if a change could go unnoticed
     */
    Watched watch(Path root, List<Path> files) throws IOException {
        Watched watched = new Watched();
        Path realRoot = watched.follow(root.toAbsolutePath());
        watched.add(realRoot, CONTENT_EVENTS);
        for (Path file : files) {
            if (!file.startsWith(realRoot)) {
                throw new IOException("the directory has been replaced");
            }
            Path current = realRoot;
            for (Path name : realRoot.relativize(file)) {
                Path rules = current.resolve(HtaccessParser.FILE_NAME);
                if (Files.isSymbolicLink(rules)) {
                    throw new IOException("the access rules are in a file that is not watched");
                }
                if (Files.exists(rules)) {
                    // Watch the file itself. A watch on its directory would miss writes made through a bind mount or
                    // another hard link.
                    watched.add(rules, CONTENT_EVENTS);
                }
                current = current.resolve(name);
                watched.add(current, CONTENT_EVENTS);
            }
        }
        return watched;
    }

    private Watch register(Path path, int mask) throws IOException {
        byte[] name = DocumentRoot.bytesOf(path).getBytes(StandardCharsets.ISO_8859_1);
        if (name.length >= MAX_PATH_BYTES) {
            throw new IOException("the path is too long");
        }
        dropWatchesIfFull().forEach(this::unregister);
        long address = Buffer.memoryAddress(NATIVE_PATH.get().clear().put(name).put((byte) 0));
        long eventsBefore = readEvents();
        try {
            return track((int) addWatch.invoke(null, inotify.intValue(), address, mask | FLAGS), eventsBefore);
        } catch (ReflectiveOperationException e) {
            throw new IOException(e);
        }
    }

    private synchronized Watch track(int id, long eventsBefore) throws IOException {
        Watch watch = watches.computeIfAbsent(id, key -> new Watch());
        if (eventCount != eventsBefore) {
            throw new IOException("another thread may already have read the event of this watch");
        }
        return watch;
    }

    private void unregister(int id) {
        try {
            removeWatch.invoke(null, inotify.intValue(), id);
        } catch (ReflectiveOperationException ignored) {
            // An event has already ended the watch.
        }
    }

    private synchronized List<Integer> dropWatchesIfFull() {
        if (watches.size() < MAX_WATCHES) {
            return List.of();
        }
        List<Integer> ids = List.copyOf(watches.keySet());
        markAllChanged();
        return ids;
    }

    private void markAllChanged() {
        watches.values().forEach(watch -> watch.changed = true);
        watches.clear();
        eventCount++;
    }

    /** Applies the events that the kernel has queued, and returns how many there have been in total. Does not block. */
    private synchronized long readEvents() {
        try {
            int length;
            while ((length = inotify.read(events, 0, events.capacity())) > 0) {
                for (int at = 0; at < length; at += EVENT_BYTES + events.getInt(at + EVENT_BYTES - Integer.BYTES)) {
                    eventCount++;
                    int id = events.getInt(at);
                    Watch watch = watches.remove(id);
                    if (watch != null) {
                        watch.changed = true;
                    } else if (id < 0) {
                        // The kernel's queue has overflowed.
                        markAllChanged();
                    }
                }
            }
        } catch (IOException e) {
            markAllChanged();
        }
        return eventCount;
    }

    /** A set of watched files and directories. */
    final class Watched {
        private final List<Watch> parts = new ArrayList<>();
        private int links;

        /** Returns whether anything has changed since it was first watched. Does not block. */
        boolean hasChanged() {
            readEvents();
            for (Watch watch : parts) {
                if (watch.changed) {
                    return true;
                }
            }
            return false;
        }

        /** Returns the number of files and directories. */
        int size() {
            return parts.size();
        }

        /**
         * Resolves the symlinks in an absolute path, and adds a watch for every path component on the way. Each watch
         * is added before the component is read, so that no change can slip in between.
         */
        private Path follow(Path path) throws IOException {
            Path current = Path.of("/");
            for (Path name : path) {
                current = current.resolve(name).normalize();
                add(current, IDENTITY_EVENTS);
                if (Files.isSymbolicLink(current)) {
                    if (++links > MAX_LINKS) {
                        throw new IOException("too many levels of symbolic links");
                    }
                    add(current, CONTENT_EVENTS);
                    current = follow(current.resolveSibling(Files.readSymbolicLink(current)));
                }
            }
            return current;
        }

        private void add(Path path, int mask) throws IOException {
            Watch watch = register(path, mask);
            if (watch.fileSystem.isEmpty()) {
                watch.fileSystem = Files.getFileStore(path).type();
            }
            if (!LOCAL_TYPES.contains(watch.fileSystem)) {
                throw new IOException("the file system does not report all changes");
            }
            parts.add(watch);
        }
    }
}
