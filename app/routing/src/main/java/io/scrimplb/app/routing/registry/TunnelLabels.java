package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The {@linkplain EndpointLabels labels} of the endpoints behind tunnels, for where only the address is known. Thread-safe; takes no lock. */
public final class TunnelLabels {
    private volatile Map<String, String> present = Map.of();

    /** Requests may outlast their endpoint. */
    private volatile Map<String, String> before = Map.of();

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
        Map<String, String> next = new HashMap<>();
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
                                    address,
                                    plain ? "" : endpoint.name()));
                }
            }
        }
        if (!next.equals(present)) {
            before = present;
            present = next;
        }
    }

    /** The label for an invented address. Any other stays as it is. */
    public String of(String address) {
        if (!EndpointLabels.isInternal(address)) {
            return address;
        }
        String label = present.getOrDefault(address, before.get(address));
        return label == null ? EndpointLabels.ofUnknown(address) : label;
    }
}
