package io.scrimplb.app.routing.planner;

import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The status of an endpoint. The registry creates this record. The proxy's live values, {@code inFlight} and {@code
 * facts}, are added later.
 *
 * @param member the handle of the member that announced the endpoint, or {@code static}
 * @param version the application version; null if none was announced
 * @param inFlight the number of active requests and connections
 * @param facts conditions such as "unhealthy" or "draining", each with its start time
 * @param name the endpoint's name, such as a container name; empty for a plain port
 * @param origin where the endpoint runs, for display
 * @param socketAddress the parsed form of {@code address}; null if there is nothing to connect to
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
     * Where an endpoint runs and where it is defined, for display.
     *
     * @param machine the name of the backend's machine; empty for a static address or a lease
     * @param target the directory of files or the Unix socket behind the endpoint; empty for an ordinary port
     * @param definedIn the file or container that defines the endpoint, as reported by the backend; empty if unknown
     */
    public record Origin(String machine, String target, String definedIn) {
        public static final Origin NONE = new Origin("", "", "");
    }

    /** Shown instead of an address if a {@code respond} filter answers all of the application's requests. */
    public static final String RESPONDS = "respond";

    /**
     * Returns whether the endpoint is only paused, for a deploy or because it is asleep, and is expected to serve
     * again.
     */
    public boolean isHeld() {
        return (facts.containsKey(EndpointFact.HELD) || facts.containsKey(EndpointFact.SLEEPING))
                && !facts.containsKey(EndpointFact.UNHEALTHY);
    }

    /** Returns whether the endpoint is draining or disabled. */
    public boolean isOutOfService() {
        return facts.containsKey(EndpointFact.DRAINING) || facts.containsKey(EndpointFact.DISABLED);
    }

    /**
     * Returns whether the endpoint can serve clients. An endpoint that is only asleep or paused for a deploy counts
     * too, because requests can wait for it.
     */
    public boolean serves() {
        return facts.isEmpty() || (isHeld() && facts.size() == 1);
    }

    /** Returns whether the endpoint could take new clients, even if its version is on standby. */
    boolean works() {
        return weight > 0
                && !isOutOfService()
                && !facts.containsKey(EndpointFact.EJECTED)
                && !facts.containsKey(EndpointFact.UNHEALTHY);
    }

    /** Returns the name of the endpoint's machine, or an empty string for a static address or a lease. */
    public String machine() {
        return origin.machine();
    }

    /** Returns the endpoint's display name; see {@link EndpointLabels#of}. */
    public String label() {
        String machine = machine();
        String shown = origin.target().isEmpty() ? name : origin.target();
        if (socketAddress != null) {
            return EndpointLabels.of(machine, socketAddress, shown);
        }
        return machine.isEmpty() && shown.isEmpty() ? address : (machine + " " + shown).strip();
    }

    /**
     * Returns whether the endpoint is reached through a tunnel. Such an endpoint has a synthetic address, which should
     * not be displayed.
     */
    public boolean isInTunnel() {
        return socketAddress != null && TunnelAddress.is(socketAddress.getAddress());
    }

    /**
     * Returns whether the endpoint is a directory or Unix socket on this machine. Such an endpoint is given a loopback
     * address merely to identify it, and that address should be neither displayed nor probed.
     */
    public boolean isLocalTarget() {
        return !origin.target().isEmpty()
                && socketAddress != null
                && socketAddress.getAddress().isLoopbackAddress();
    }

    /** Returns a copy that displays a directory or Unix socket path instead of the endpoint's address. */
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

    /**
     * Returns a copy that is marked as unhealthy since the given time. Use this when the endpoint's port is known to be
     * closed but the proxy has not noticed yet.
     */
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
