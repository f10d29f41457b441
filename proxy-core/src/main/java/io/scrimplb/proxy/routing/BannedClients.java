package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.AcmeChallengeFilter;
import io.scrimplb.proxy.filter.ParsedRequest;
import io.scrimplb.proxy.http.LocalReply;
import java.net.InetAddress;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines which clients are banned. Thread-safe.
 *
 * <p>A banned client is normally disconnected. If its address is known only from a trusted proxy's HTTP headers, each
 * of its requests receives a 403 instead. Trusted proxies and parent load balancers are never banned, because they
 * carry many clients.
 *
 * <p>While an ACME challenge is pending, banned clients may connect to HTTP listeners, but only to fetch the challenge
 * response. This is needed because CAs validate domains from unpublished addresses, which often appear on block lists.
 */
public final class BannedClients {
    private final Supplier<Snapshot> snapshots;
    private volatile @Nullable Predicate<InetAddress> list;

    BannedClients(Supplier<Snapshot> snapshots) {
        this.snapshots = snapshots;
    }

    /** @param banned the predicate, which runs on event loops, or null if no client is banned */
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
     * Returns whether a certificate challenge is pending, in which case banned clients may connect to HTTP listeners.
     */
    public boolean isValidating() {
        return snapshots.get().certificates().hasChallenges();
    }

    /**
     * Returns the reply for a request from a banned client, or null if the client is not banned.
     *
     * @param forwarded the client address reported by a trusted proxy, or null if the peer is the client
     */
    public @Nullable LocalReply reply(ParsedRequest request, @Nullable InetAddress forwarded, InetAddress peer) {
        if (list == null) {
            return null;
        }
        // Check a directly connected client only while a certificate challenge is pending. At other times, banned
        // clients are rejected when they connect.
        boolean banned =
                forwarded != null ? contains(forwarded) : isValidating() && !request.fromParent() && contains(peer);
        if (!banned) {
            return null;
        }
        LocalReply answer = new AcmeChallengeFilter(snapshots.get().certificates()).apply(request);
        return answer == null ? LocalReply.BANNED : answer;
    }
}
