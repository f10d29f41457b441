package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.Credentials;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.upstream.ConnectionPools;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may use an HTTP/1.1 connection to an endpoint before and after a request.
 *
 * <p>HTTP/1.1 matches responses to requests only by their order. If an application answers twice, or takes the rest of a
 * body for a request, later requests on the connection get the wrong responses. So only anonymous requests for public
 * pages share connections. Any other request is <em>personal</em>: it takes a connection of its own client, or a new one.
 *
 * <p>Instances are reused, and are confined to one event loop.
 */
public final class ConnectionSharing implements ConnectionPools.Borrower {
    /**
     * A client. An address is not enough to tell people apart, and neither is the connection of a proxy.
     *
     * @param fingerprint a hash of the credentials and of the forwarded addresses
     * @param origin see {@link ClientStream#origin}
     */
    public record Owner(long fingerprint, Object origin) {
        /** Written out because the pool compares many owners, and the generated method is slow until it is optimized. */
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Owner owner && fingerprint == owner.fingerprint && origin.equals(owner.origin);
        }

        @Override
        public int hashCode() {
            return Long.hashCode(fingerprint) ^ origin.hashCode();
        }
    }

    private @Nullable Object origin;
    private long fingerprint;
    private boolean personal;
    private boolean throughProxy;

    /** Kept to save an allocation, because the next request often comes from the same client. */
    private @Nullable Owner lastOwner;

    /** @param isProtected whether the response is only for clients that pass a filter */
    void begin(RequestHead head, Object from, boolean isProtected) {
        long credentials = Credentials.fingerprint(head);
        long addresses = Credentials.fingerprintOfAddresses(head);
        origin = from;
        fingerprint = credentials + addresses;
        throughProxy = addresses != Credentials.NONE;
        personal = isProtected || credentials != Credentials.NONE || head.hasBody() || Credentials.mayBeInQuery(head);
    }

    @Override
    public boolean isPersonal() {
        return personal;
    }

    /** Behind a proxy, an anonymous request may come from anybody who has the same address, so it owns nothing. */
    @Override
    public @Nullable Owner owner() {
        if (!personal && throughProxy) {
            return null;
        }
        if (lastOwner == null
                || lastOwner.fingerprint() != fingerprint
                || !lastOwner.origin().equals(origin)) {
            lastOwner = new Owner(fingerprint, Objects.requireNonNull(origin));
        }
        return lastOwner;
    }

    /**
     * Makes the request personal if its response sets a cookie, which may be a new session.
     *
     * @return false if the connection must not be used again, because a proxy hides who has got the cookie
     */
    boolean allowsReuseAfter(ResponseHead response) {
        personal |= response.setsCookie;
        return !(response.setsCookie && throughProxy);
    }

    void clear() {
        origin = null;
    }
}
