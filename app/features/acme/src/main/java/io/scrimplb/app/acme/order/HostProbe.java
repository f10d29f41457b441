package io.scrimplb.app.acme.order;

import java.net.InetAddress;
import java.util.Collection;

/** The network requests of the {@link PreflightCheck}. May block for several seconds. Thread-safe. */
interface HostProbe {
    /** Returns all addresses of a host, or an empty collection if it cannot be resolved. */
    Collection<InetAddress> resolve(String host);

    /** Fetches a challenge as the CA would (RFC 8555, 8.3). */
    PreflightCheck.Result fetch(SharedChallenge.Http challenge, int port) throws InterruptedException;
}
