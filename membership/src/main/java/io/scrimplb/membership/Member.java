package io.scrimplb.membership;

import java.net.InetSocketAddress;

/**
 * A process in the cluster.
 *
 * @param id the cluster-wide identifier, which changes each time the process starts
 * @param name a display name such as the host name; not necessarily unique
 * @param address the address to which other members connect
 */
public record Member(String id, String name, Role role, InetSocketAddress address) {}
