package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The {@linkplain EndpointLabels labels} of the endpoints behind tunnels, for where only the address is known. Thread-safe; takes no lock. */
public final class TunnelLabels {
    /** Requests, counters and problems may outlast their endpoint, so this many labels of former endpoints are kept. */
    private static final int MAX_FORMER = 256;

    /** The labels by address. Current endpoints come first, followed by those that were removed most recently. */
    private volatile Map<String, String> labels = Map.of();

    /** The number of current endpoints in {@link #labels}. */
    private int current;

    private List<UpstreamSpec> followed = List.of();

    private Map<String, String> machines = Map.of();

    /** Sets the machine names, by handle, for the next call of {@link #follow}. */
    public void setMachineNames(Map<String, String> names) {
        machines = names;
    }

    /** Takes a spec before the proxy gets it. One call at a time. */
    public void follow(ProxySpec spec) {
        Difference<UpstreamSpec> changed = Difference.by(UpstreamSpec::name, followed, spec.upstreams());
        followed = spec.upstreams();
        if (Stream.concat(changed.removed().stream(), changed.added().stream())
                .flatMap(upstream -> upstream.endpoints().stream())
                .noneMatch(endpoint -> TunnelAddress.is(endpoint.address().getAddress()))) {
            return;
        }
        Map<String, String> next = new LinkedHashMap<>();
        for (UpstreamSpec upstream : spec.upstreams()) {
            for (EndpointSpec endpoint : upstream.endpoints()) {
                if (TunnelAddress.is(endpoint.address().getAddress())) {
                    String address = AddressText.of(endpoint.address());
                    boolean plain = endpoint.name()
                            .equals(Integer.toString(endpoint.address().getPort()));
                    next.put(
                            address,
                            EndpointLabels.of(
                                    machines.getOrDefault(endpoint.member(), endpoint.member()),
                                    endpoint.address(),
                                    plain ? "" : endpoint.name()));
                }
            }
        }
        // The endpoints of the previous spec are always kept, however many of them disappear at once.
        int limit = next.size() + Math.max(current, MAX_FORMER);
        current = next.size();
        for (Map.Entry<String, String> former : labels.entrySet()) {
            if (next.size() < limit) {
                next.putIfAbsent(former.getKey(), former.getValue());
            }
        }
        labels = next;
    }

    /** The label for an invented address. Any other stays as it is. */
    public String of(String address) {
        return labels.getOrDefault(address, address);
    }
}
