package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.routing.StaticBackends;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host name of a forward auth service periodically, and provides a proxy upstream that leads to its
 * current addresses. Thread-safe.
 */
final class LoginAddresses implements AutoCloseable {

    private static final int WEIGHT = 100;

    private final String name;
    private final ConnectionSpec connection;
    private final StaticBackends lookups;

    /** The resolved addresses, or null until the first DNS lookup has finished. */
    private volatile @Nullable List<InetSocketAddress> found;

    /** @param changed called on an arbitrary thread when the endpoints of {@link #upstream} change */
    LoginAddresses(String name, URI url, Runnable changed) {
        this.name = name;
        boolean https = url.getScheme().equalsIgnoreCase("https");
        String host = IpLiteral.withoutBrackets(url.getHost());
        Optional<String> serverName = IpLiteral.parse(host).isPresent() ? Optional.empty() : Optional.of(host);
        this.connection = https
                ? new ConnectionSpec(
                        EndpointProtocol.HTTPS, new EndpointTlsSpec(List.of(), serverName, false), ProxyProtocol.NONE)
                : ConnectionSpec.HTTP;
        this.lookups = new StaticBackends(InetAddress::getAllByName, (document, local) -> true, applications -> {
            found = applications.get(0).addresses().stream()
                    .filter(address -> !address.isUnresolved())
                    .toList();
            changed.run();
        });
        int port = url.getPort() >= 0 ? url.getPort() : https ? 443 : 80;
        lookups.useSoon(() -> List.of(Application.named(name).at(port, NamedEndpoint.of(name, host))));
    }

    UpstreamSpec upstream() {
        List<EndpointSpec> endpoints = Objects.requireNonNullElse(found, List.<InetSocketAddress>of()).stream()
                .map(address -> new EndpointSpec(EndpointSpec.STATIC_MEMBER, address, WEIGHT, false))
                .toList();
        return new UpstreamSpec(name, BalancePolicy.ROUND_ROBIN, endpoints, connection);
    }

    /** Returns true if the host name could not be resolved. */
    boolean isUnknown() {
        return List.of().equals(found);
    }

    @Override
    public void close() {
        lookups.close();
    }
}
