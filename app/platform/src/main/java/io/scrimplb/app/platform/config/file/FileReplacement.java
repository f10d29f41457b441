package io.scrimplb.app.platform.config.file;

import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.UUID;

/**
 * Atomically replaces a user-edited file, so that a crash leaves either the old or the new text. The new text is first
 * written to a hidden draft file in the same directory. {@link #close} deletes an uncommitted draft. Not thread-safe.
 */
public final class FileReplacement implements Closeable {
    private final Path file;
    private final Path draft;

    /**
     * Prepares the replacement of a file.
     *
     * @param suffix the suffix of the draft's file name
     */
    public FileReplacement(Path file, String suffix) {
        this.file = file;
        this.draft = file.resolveSibling("." + UUID.randomUUID() + suffix);
    }

    public Path draft() {
        return draft;
    }

    /**
     * Writes the text to a temporary file, copying the original's permissions, owner and group. If there is no
     * original, the file is not made world-readable, because the text may contain secrets.
     *
     * @return false if the owner or group could not be copied
     */
    public boolean write(String text) throws IOException {
        // Do not follow links when setting the owner and permissions. Otherwise, another user who can write to the
        // directory could replace our temporary file with a link, and trick us into changing the owner of its target.
        PosixFileAttributeView view =
                Files.getFileAttributeView(draft, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        FileAttribute<?>[] onlyOwner = StateDirectory.permissions(draft, "rw-------");
        try (FileChannel out =
                FileChannel.open(draft, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), onlyOwner)) {
            boolean keepsOwner = view == null || copyPermissions(view);
            Channels.newOutputStream(out).write(text.getBytes(StandardCharsets.UTF_8));
            out.force(true);
            return keepsOwner;
        }
    }

    private boolean copyPermissions(PosixFileAttributeView to) throws IOException {
        if (!Files.exists(file)) {
            to.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
            return true;
        }
        PosixFileAttributes old = Files.readAttributes(file, PosixFileAttributes.class);
        boolean keepsOwner = true;
        try {
            to.setGroup(old.group());
            to.setOwner(old.owner());
        } catch (IOException notPermitted) {
            // Only root can change the owner of a file.
            keepsOwner = false;
        }
        to.setPermissions(old.permissions());
        return keepsOwner;
    }

    /** Atomically replaces the file with the draft. */
    public void commit() throws IOException {
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        StateDirectory.syncDirectoryOf(file);
    }

    /** Deletes a file if it exists. Then syncs the directory, so that the deletion survives a crash. */
    public static void delete(Path file) throws IOException {
        Files.deleteIfExists(file);
        StateDirectory.syncDirectoryOf(file);
    }

    @Override
    public void close() throws IOException {
        Files.deleteIfExists(draft);
    }
}
