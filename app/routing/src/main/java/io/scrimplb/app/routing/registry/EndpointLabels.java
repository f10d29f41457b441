package io.scrimplb.app.routing.registry;

/** What people call endpoints. They never read the invented address of an endpoint behind a tunnel. Stateless. */
public final class EndpointLabels {
    /** How the text of every {@link io.scrimplb.proxy.spec.TunnelAddress} begins. */
    static final String TUNNEL = "[100:";

    private EndpointLabels() {}

    /**
     * Such as {@code web1:3000}, {@code web1 blog-1} for a container, or {@code 10.0.0.7:80} for a static address.
     *
     * @param machine empty if no member offers it
     * @param name of a container, a directory or a socket; empty if it is only a port
     */
    public static String of(String machine, String address, String name) {
        int colon = address.lastIndexOf(':');
        if (machine.isEmpty()) {
            return name.isEmpty() ? ofUnknown(address) : name;
        }
        return name.isEmpty() && colon >= 0 ? machine + address.substring(colon) : (machine + " " + name).strip();
    }

    /** For an address that belongs to no endpoint any more. */
    public static String ofUnknown(String address) {
        return isInternal(address) ? "tunnel" + address.substring(address.lastIndexOf(':')) : address;
    }

    /** Whether an address is an invented one. */
    public static boolean isInternal(String address) {
        return address.startsWith(TUNNEL);
    }
}
