package io.scrimplb.seed.address;

import java.net.InetAddress;
import java.net.UnknownHostException;

/** Resolves host names. Production code passes {@code InetAddress::getAllByName}. */
@FunctionalInterface
public interface HostLookup {
    /** Returns all addresses of a host, with the preferred address first. May block. */
    InetAddress[] resolve(String host) throws UnknownHostException;
}
