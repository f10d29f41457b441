package io.scrimplb.app.platform.cli;

import io.scrimplb.app.platform.admin.AdminSocket;
import io.scrimplb.app.platform.process.SocketTable;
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
 * Checks who owns a process before the CLI talks to it. This stops other local users from impersonating a load
 * balancer.
 *
 * <p>We trust the current user, root, and the state directory's owner (normally the service account). Owning a
 * directory under {@code /tmp} or a similar shared location earns no trust.
 */
record TrustedUsers(List<Path> stateDirectories) {

    /** Throws unless the user is trusted. */
    void check(UserPrincipal user) throws IOException {
        if (!isOwnOrRoot(user) && stateDirectories.stream().noneMatch(directory -> isService(user, directory))) {
            throw new IOException("it belongs to the user " + user.getName());
        }
    }

    /**
     * Throws unless the process listening at the given local address belongs to a trusted user. On systems other than
     * Linux, the owner cannot be determined and the check always passes.
     */
    void checkListener(InetSocketAddress address) throws IOException {
        List<SocketTable.Entry> listeners = SocketTable.tcpListenersAt(address);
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
     * Checks that no other user could have planted {@code path} or its ancestors. For example, anyone can write to
     * {@code /tmp}, so {@code /tmp/scrimp} must belong to root or the current user.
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
