package io.scrimplb.proxy;

import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The state of one member's application, which a proxy is waking on behalf of the proxy that it has replaced.
 *
 * @param starting whether requests should continue to wait
 * @param endpoints the names of the running endpoints, by address; empty while starting, or after a failure
 */
public record WakeProgress(boolean starting, Map<InetSocketAddress, String> endpoints) {
    public static final WakeProgress FAILED = new WakeProgress(false, Map.of());

    public WakeProgress {
        endpoints = Map.copyOf(endpoints);
    }

    /** Replaces the member's endpoints with the running ones, because a container gets its address when it starts. */
    UpstreamSpec applyTo(UpstreamSpec upstream, String member) {
        List<EndpointSpec> all = new ArrayList<>(upstream.endpoints());
        all.removeIf(endpoint -> endpoint.member().equals(member));
        endpoints.forEach((address, name) -> upstream.endpoints().stream()
                .filter(known -> known.member().equals(member))
                .max(Comparator.comparing((EndpointSpec known) -> known.name().equals(name))
                        .thenComparing(EndpointSpec::weight))
                .ifPresent(known -> all.add(new EndpointSpec(
                        member,
                        translate(address, known),
                        known.weight(),
                        known.suspected(),
                        known.leaving(),
                        known.state(),
                        known.version(),
                        known.child(),
                        known.check(),
                        name,
                        known.content(),
                        known.unproven(),
                        known.capacity()))));
        return new UpstreamSpec(
                upstream.name(),
                upstream.policy(),
                all,
                upstream.connection(),
                upstream.endpointPolicy(),
                upstream.queue(),
                upstream.filters(),
                upstream.split());
    }

    /** Keeps our own synthetic addresses for Unix sockets and tunnels, which the other proxy may assign differently. */
    private static InetSocketAddress translate(InetSocketAddress address, EndpointSpec known) {
        if (known.content().isPresent()) {
            return known.address();
        }
        InetAddress ours = known.address().getAddress();
        InetAddress theirs = address.getAddress();
        return TunnelAddress.is(ours) && TunnelAddress.is(theirs)
                ? new InetSocketAddress(TunnelAddress.behind(ours, TunnelAddress.hostOf(theirs)), address.getPort())
                : address;
    }
}
