package io.scrimplb.proxy.spec;

import java.util.Optional;
import java.net.InetSocketAddress;

/**
 * A listener whose connections are relayed to one upstream as they are.
 *
 * @param upstream name of the {@link UpstreamSpec}
 */
public record TcpListenerSpec(String name, InetSocketAddress address, String upstream, Optional<String> forParents) implements ListenerSpec {

 /** A listener for clients. */
 public TcpListenerSpec(String name, InetSocketAddress address, String upstream) {
 this(name, address, upstream, Optional.empty());
 }
}
