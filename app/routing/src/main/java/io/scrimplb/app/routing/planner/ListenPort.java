package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;

/**
 * A port on which clients are accepted. TCP and UDP ports with the same number are distinct, and the TCP port sorts
 * first.
 */
public record ListenPort(int number, boolean udp) implements Comparable<ListenPort> {
    private static final String UDP = "/udp";

    public static ListenPort tcp(int number) {
        return new ListenPort(number, false);
    }

    public static ListenPort of(int number, ApplicationProtocol protocol) {
        return new ListenPort(number, !protocol.usesTcp());
    }

    public static ListenPort of(int number, Route.Kind kind) {
        return new ListenPort(number, kind == Route.Kind.UDP);
    }

    public static ListenPort of(Route route) {
        return of(route.port(), route.kind());
    }

    public static ListenPort of(ListenerSpec listener) {
        return new ListenPort(listener.port(), listener instanceof UdpListenerSpec);
    }

    @Override
    public int compareTo(ListenPort other) {
        return number != other.number ? Integer.compare(number, other.number) : Boolean.compare(udp, other.udp);
    }

    /** Returns the listener name, such as {@code 443} or {@code 51820/udp}. */
    @Override
    public String toString() {
        return udp ? number + UDP : Integer.toString(number);
    }
}
