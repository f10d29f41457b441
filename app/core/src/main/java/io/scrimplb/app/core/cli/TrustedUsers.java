package io.scrimplb.app.core.cli;

import io.scrimplb.app.core.admin.AdminSocket;
import io.scrimplb.app.core.process.SocketTable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Set;

/**
 * Decides whose processes a CLI command trusts. It trusts the current user, root, and the service user. The owner of
 * the state directory counts as the service user, except in a location where anybody could have created that directory.
 */
record TrustedUsers(List<Path> stateDirectories) {

    /** Throws unless the user is trusted. */
    void check(UserPrincipal user) throws IOException {
        if (!isOwnOrRoot(user) && stateDirectories.stream().noneMatch(directory -> isService(user, directory))) {
            throw new IOException("it belongs to the user " + user.getName());
        }
    }

    /**
     * Throws unless the listener at the given local address belongs to a trusted user. The owner can be determined only
     * on Linux.
     */
    void checkListener(InetSocketAddress address) throws IOException {
        List<SocketTable.Entry> listeners = SocketTable.listeners(address);
        if (listeners.isEmpty() && SocketTable.isAvailable()) {
            throw new IOException("no process on this machine listens there");
        }
        for (SocketTable.Entry listener : listeners) {
            check(user(listener.userId()));
        }
    }

    private static boolean isOwnOrRoot(UserPrincipal user) throws IOException {
        return user.equals(AdminSocket.ownUser()) || user.equals(user("0"));
    }

    private static UserPrincipal user(String id) throws IOException {
        return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(id);
    }

    private static boolean isService(UserPrincipal user, Path directory) {
        try {
            return Files.getOwner(directory).equals(user)
                    && isProtected(directory.toAbsolutePath())
                    && isProtected(directory.toRealPath());
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns whether a path is safe from untrusted users. It is unsafe if such a user owns a path component inside a
     * shared directory such as {@code /tmp}.
     */
    private static boolean isProtected(Path path) throws IOException {
        Path parent = path.getParent();
        if (parent == null) {
            return true;
        }
        Set<PosixFilePermission> rights = Files.getPosixFilePermissions(parent);
        boolean shared =
                rights.contains(PosixFilePermission.OTHERS_WRITE) || rights.contains(PosixFilePermission.GROUP_WRITE);
        return (!shared || isOwnOrRoot(Files.getOwner(path, LinkOption.NOFOLLOW_LINKS))) && isProtected(parent);
    }
}
