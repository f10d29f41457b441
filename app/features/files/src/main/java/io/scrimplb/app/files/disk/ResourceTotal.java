package io.scrimplb.app.files.disk;

import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits how much of a resource all requests hold together. One client may use all of it. When it is exhausted, the
 * client that holds the most loses first. Thread-safe.
 */
public final class ResourceTotal {
    /** The reply to a request that has to make room for another client. */
    public static final LocalReply EVICTED =
            new LocalReply(503, ErrorCause.OVERLOADED, "this client has too many transfers in progress", 5);

    private static final class Client {
        final Set<Claim> claims = new LinkedHashSet<>();
        long held;
    }

    /** The part of one total that a request holds. It is empty at first. */
    public static final class Claim {
        private final LoopCall call;
        private final long client;
        private long held;
        private boolean released;

        public Claim(LoopCall call) {
            this.call = call;
            this.client = ClientAddresses.clientKey(call.request().client());
        }
    }

    private final Map<Long, Client> clients = new HashMap<>();
    private long used;

    /** Adds to a claim, unless the total would exceed {@code capacity} or the claim has been released. */
    public synchronized boolean takeIfFree(Claim claim, long amount, long capacity) {
        if (claim.released || amount > capacity - used) {
            return false;
        }
        Client client = clients.computeIfAbsent(claim.client, key -> new Client());
        client.claims.add(claim);
        client.held += amount;
        claim.held += amount;
        used += amount;
        return true;
    }

    /**
     * Like {@link #takeIfFree}, but makes room by aborting requests of clients that hold more than this one would. Those
     * requests end a moment later, so the resource needs some slack beyond {@code capacity}.
     */
    public synchronized boolean take(Claim claim, long amount, long capacity) {
        while (!takeIfFree(claim, amount, capacity)) {
            if (claim.released || clients.isEmpty()) {
                return false;
            }
            Client own = clients.get(claim.client);
            Client largest = Collections.max(clients.values(), Comparator.comparingLong(client -> client.held));
            if (largest.held <= amount + (own == null ? 0 : own.held)) {
                return false;
            }
            Claim victim = Collections.max(largest.claims, Comparator.comparingLong(other -> other.held));
            release(victim);
            victim.call.execute(() -> victim.call.reply(EVICTED));
        }
        return true;
    }

    /** Returns an amount that was taken but could not be used. */
    public void giveBack(Claim claim, long amount) {
        takeIfFree(claim, -amount, Long.MAX_VALUE);
    }

    /** Frees everything that a claim holds, and ends the claim. May be called repeatedly. */
    public synchronized void release(Claim claim) {
        claim.released = true;
        Client client = clients.get(claim.client);
        if (client != null && client.claims.remove(claim)) {
            client.held -= claim.held;
            used -= claim.held;
            if (client.claims.isEmpty()) {
                clients.remove(claim.client);
            }
        }
    }

    public synchronized long used() {
        return used;
    }
}
