package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.AcmeChallengeFilter;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.http.LocalReply;
import java.net.InetAddress;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines which clients are banned. Thread-safe.
 *
 * <p>A banned client is normally disconnected. Behind a trusted HTTP proxy, it gets 403 responses instead. Trusted
 * proxies and parent load balancers are never banned.
 *
 * <p>Certificate authorities often connect from addresses on block lists. So while an ACME challenge is pending, banned
 * clients may fetch the challenge response from an HTTP listener.
 */
public final class BannedClients {
    private final Supplier<Snapshot> snapshots;
    private volatile @Nullable Predicate<InetAddress> list;

    BannedClients(Supplier<Snapshot> snapshots) {
        this.snapshots = snapshots;
    }

    /** @param banned tests whether an address is banned; called on event loops. Null if there are no bans */
    public void use(@Nullable Predicate<InetAddress> banned) {
        list = banned;
    }

    /** Returns whether an address is banned. Trusted proxies are exempt. */
    public boolean contains(InetAddress client) {
        Predicate<InetAddress> banned = list;
        return banned != null
                && banned.test(client)
                && !snapshots.get().trusted().contains(client);
    }

    public boolean isEmpty() {
        return list == null;
    }

    /**
     * Returns whether an ACME challenge is pending. During that time, HTTP listeners accept connections even from
     * banned addresses, so that a ban cannot keep the certificate authority from fetching the challenge.
     */
    public boolean isValidating() {
        return snapshots.get().certificates().hasChallenges();
    }

    /**
     * Returns the reply for a request from a banned client, or null if the client is not banned.
     *
     * @param forwarded the client address reported by a trusted proxy, or null if the peer is the client
     */
    public @Nullable LocalReply reply(FilteredRequest request, @Nullable InetAddress forwarded, InetAddress peer) {
        if (list == null) {
            return null;
        }
        // A banned peer is normally rejected when it connects, so its requests never get here. While an ACME challenge
        // is pending, however, banned peers may connect, so the ban must be checked for each request.
        boolean banned =
                forwarded != null ? contains(forwarded) : isValidating() && !request.fromParent() && contains(peer);
        if (!banned) {
            return null;
        }
        LocalReply answer = new AcmeChallengeFilter(snapshots.get().certificates()).apply(request);
        return answer == null ? LocalReply.BANNED : answer;
    }
}
