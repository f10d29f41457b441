package io.scrimplb.app.routing.registry;

import io.scrimplb.app.platform.process.Difference;
import io.scrimplb.app.routing.planner.EndpointLabels;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Looks up the {@linkplain EndpointLabels labels} of tunnelled endpoints by address. Thread-safe and lock-free. */
public final class TunnelLabels {
    /**
     * How many labels of removed endpoints to keep. Requests, counters and problems may still refer to an endpoint
     * after its removal.
     */
    private static final int MAX_FORMER = 256;

    /**
     * Maps endpoint addresses to labels. Recently removed endpoints stay in the map, because requests may still refer
     * to them. They come after the current endpoints in iteration order.
     */
    private volatile Map<String, String> labels = Map.of();

    /** The number of current endpoints in {@link #labels}. */
    private int current;

    private List<UpstreamSpec> followed = List.of();

    private Map<String, String> machines = Map.of();

    /**
     * Sets the machine names to use in labels. They take effect at the next call of {@link #follow}.
     *
     * @param names maps each member's handle to the name of its machine
     */
    public void setMachineNames(Map<String, String> names) {
        machines = names;
    }

    /** Updates the labels from a spec before it is applied to the proxy. Must not be called concurrently. */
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
        // Also keep the labels of recently removed endpoints. The limit is always high enough to keep those that this
        // update removes.
        int limit = next.size() + Math.max(current, MAX_FORMER);
        current = next.size();
        for (Map.Entry<String, String> former : labels.entrySet()) {
            if (next.size() < limit) {
                next.putIfAbsent(former.getKey(), former.getValue());
            }
        }
        labels = next;
    }

    /** Returns the label for a synthetic tunnel address. Other addresses are returned unchanged. */
    public String of(String address) {
        return labels.getOrDefault(address, address);
    }
}
