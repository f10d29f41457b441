package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.net.InetAddress;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The member, lease or configuration from which a load balancer has a definition.
 *
 * @param handle the unique name in the spec and the status. A member's handle changes when its process restarts
 * @param machine the machine's name, which survives restarts; empty for a lease or a shared document
 * @param claims the domains and ports that the definitions may use
 * @param facts the credential and the address that the connection proves
 * @param address the address that the source reports for itself, which has not been verified
 * @param advertised the announced address of the applications, or null to use {@code address}
 * @param forgottenAt when an absent member's definitions will be dropped; null while they are in use
 */
public record Source(
        Kind kind,
        String handle,
        String machine,
        Claims claims,
        MemberFacts facts,
        @Nullable InetAddress address,
        @Nullable String advertised,
        TunnelMode tunnel,
        Presence presence,
        @Nullable Instant forgottenAt) {
    /** The rights and the address of this load balancer's own applications. */
    public static final MemberFacts OWN = new MemberFacts(Claims.UNLIMITED, IpLiteral.parse("127.0.0.1"));

    public enum Kind {
        /** The load balancer's {@code static-backends}, which may use any port, domain and address. */
        STATIC,
        MEMBER,
        LEASE
    }

    public enum Presence {
        PRESENT,
        /** The member does not answer. */
        SUSPECTED,
        /** The member has announced that it is shutting down. */
        LEAVING,
        /** The member has left the cluster. Its endpoints are used while they answer. */
        ABSENT,
        /** The member has been absent for so long that its endpoints are no longer used. */
        LOST,
        /**
         * The member would have been forgotten by now, but the cache still has the last copies of an application. The
         * definition has no endpoints, and yields to every other definition.
         */
        REMEMBERED
    }

    /** @param machine this load balancer's name, or empty for the shared configuration */
    public static Source ofStaticBackends(String machine) {
        return new Source(
                Kind.STATIC,
                EndpointSpec.STATIC_MEMBER,
                machine,
                Claims.UNLIMITED,
                OWN,
                null,
                null,
                TunnelMode.OFF,
                Presence.PRESENT,
                null);
    }

    public static Source ofLease(String id, InetAddress address, MemberFacts facts) {
        return new Source(
                Kind.LEASE,
                id,
                "",
                facts.claims(),
                facts,
                address,
                address.getHostAddress(),
                TunnelMode.OFF,
                Presence.PRESENT,
                null);
    }

    /** Returns the name by which the operator knows this source. */
    public String displayName() {
        if (!machine.isEmpty()) {
            return machine;
        }
        return kind == Kind.LEASE ? "lease " + handle : "the shared configuration";
    }

    public boolean isAbsent() {
        return presence == Presence.ABSENT || presence == Presence.LOST || presence == Presence.REMEMBERED;
    }

    /** Returns a copy whose definitions are dropped at another time. */
    public Source withForgottenAt(@Nullable Instant time) {
        return new Source(kind, handle, machine, claims, facts, address, advertised, tunnel, presence, time);
    }

    Source withClaims(Claims narrower) {
        return new Source(kind, handle, machine, narrower, facts, address, advertised, tunnel, presence, forgottenAt);
    }

    /** Returns whether the credential is limited to certain domains or ports. */
    public boolean isLimited() {
        return !claims.allowsAllRoutes();
    }

    /** Returns whether the credential allows receiving the traffic of a route. */
    public boolean allows(Route route) {
        return route.kind().takesWholePort()
                ? claims.allowsWholePort(route.port())
                : claims.allowsPort(route.port()) && claims.allowsDomain(route.host());
    }
}
