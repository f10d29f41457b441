package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint as the status shows it.
 *
 * @param member handle of the member that offers it, or {@code static}
 * @param version version of the application there, null if not given
 * @param inFlight requests and connections that it has now; not known to the registry
 * @param facts what speaks against it, and since when; not known to the registry
 * @param name what its member calls it, such as the name of a container; empty if it is only a port
 * @param origin where it runs, for people
 * @param socketAddress what {@code address} stands for; null if there is nothing to connect to
 */
public record EndpointStatus(
        String member,
        String address,
        int weight,
        @Nullable String version,
        boolean suspected,
        int inFlight,
        Map<EndpointFact, Instant> facts,
        String name,
        Origin origin,
        @Nullable InetSocketAddress socketAddress) {
    /**
     * @param machine name of the member's machine; empty for a static address and a lease
     * @param target the directory or socket that the member serves at this port; empty if it is none
     * @param definedIn the file or container that defines it, as its member reports; empty if unknown
     */
    public record Origin(String machine, String target, String definedIn) {
        public static final Origin NONE = new Origin("", "", "");

        Origin withDefinedIn(String place) {
            return place.equals(definedIn) ? this : new Origin(machine, target, place);
        }
    }

    /** Without an origin. */
    public EndpointStatus(
            String member,
            String address,
            int weight,
            @Nullable String version,
            boolean suspected,
            int inFlight,
            Map<EndpointFact, Instant> facts,
            String name) {
        this(member, address, weight, version, suspected, inFlight, facts, name, Origin.NONE, null);
    }

    /** In place of the address of an application that has none, because a filter answers all requests. */
    public static final String RESPONDS = "respond";

    /** Without a name. */
    public EndpointStatus(
            String member,
            String address,
            int weight,
            @Nullable String version,
            boolean suspected,
            int inFlight,
            Map<EndpointFact, Instant> facts) {
        this(member, address, weight, version, suspected, inFlight, facts, "");
    }

    /** Without what the proxy knows. */
    public EndpointStatus(String member, String address, int weight, @Nullable String version, boolean suspected) {
        this(member, address, weight, version, suspected, 0, Map.of());
    }

    /** Whether its member has stopped it on purpose, and it serves as soon as it is needed or has restarted. */
    public boolean isHeld() {
        return (facts.containsKey(EndpointFact.HELD) || facts.containsKey(EndpointFact.SLEEPING))
                && !facts.containsKey(EndpointFact.UNHEALTHY);
    }

    /** Whether clients get its answers, at once or after a wait. */
    public boolean serves() {
        return facts.isEmpty() || (isHeld() && facts.size() == 1);
    }

    /** Name of the machine that offers it; empty for a static address and a lease. */
    public String machine() {
        return origin.machine();
    }

    /** What people read in place of its address; see {@link EndpointLabels#of}. */
    public String label() {
        String machine = ClusterIdentity.displayName(machine());
        String shown = origin.target().isEmpty() ? name : origin.target();
        if (socketAddress != null) {
            return EndpointLabels.of(machine, socketAddress, shown);
        }
        return machine.isEmpty() && shown.isEmpty() ? address : (machine + " " + shown).strip();
    }

    /** Returns whether the endpoint is reached through a tunnel, in which case its address means nothing to people. */
    public boolean isInTunnel() {
        return socketAddress != null && TunnelAddress.is(socketAddress.getAddress());
    }

    /** The same with the directory or socket that is served at its port. */
    public EndpointStatus serving(String target) {
        return new EndpointStatus(
                member,
                address,
                weight,
                version,
                suspected,
                inFlight,
                facts,
                name,
                new Origin(machine(), target, origin.definedIn()),
                socketAddress);
    }

    /** The same for an endpoint at which nothing listens, although the proxy has not noticed it. */
    public EndpointStatus silentSince(Instant since) {
        Map<EndpointFact, Instant> more = new EnumMap<>(EndpointFact.class);
        more.put(EndpointFact.UNHEALTHY, since);
        more.putAll(facts);
        return new EndpointStatus(
                member, address, weight, version, suspected, inFlight, more, name, origin, socketAddress);
    }

    EndpointStatus with(UpstreamCondition.OfEndpoint condition) {
        return new EndpointStatus(
                member,
                address,
                weight,
                version,
                suspected,
                condition.inFlight(),
                condition.facts(),
                name,
                origin,
                socketAddress);
    }
}
