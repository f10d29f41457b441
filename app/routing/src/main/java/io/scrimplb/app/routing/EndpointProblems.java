package io.scrimplb.app.routing;

import io.scrimplb.app.core.process.PortWatch;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.UnhealthyEndpoint;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.ConnectFailures;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Says why endpoints do not work, and what helps. Each cause continues a sentence that begins with the endpoint. Stateless. */
public final class EndpointProblems {
    /** How the cause for an endpoint begins that cannot be reached. */
    public static final String UNREACHABLE = EjectionReason.UNREACHABLE.description();

    /** The same for one whose application listens on another address. */
    public static final String ELSEWHERE = UNREACHABLE + " at ";

    private static final String START = "start the application, or correct its port";

    private EndpointProblems() {}

    /** What the proxy has found, by the application, a blank, and the address. */
    public static Map<String, String> causes(ProxyEngine proxy) {
        Map<String, String> causes = causes(proxy.refusedEndpoints(), proxy.failing(), proxy.unhealthy());
        proxy.failedToStart()
                .forEach(one -> causes.put(
                        one.application() + ' ' + one.address(),
                        one.reason() + ": scrimp status on its machine says why"));
        return causes;
    }

    /**
     * Returns a warning for each endpoint that has sent bytes beyond the end of a response. Such an endpoint still gets
     * requests.
     */
    public static List<Problem> surplus(ProxyEngine proxy) {
        return proxy.sendingSurplus().stream().map(EndpointProblems::surplus).toList();
    }

    private static Problem surplus(Endpoint endpoint) {
        String application = endpoint.key().upstream();
        String message = endpoint.shown() + " sent surplus bytes after the end of a response, which another client"
                + " could have received. Its connections will not be reused for the next "
                + EndpointState.SURPLUS_MEMORY.toMinutes() + " minutes. Fix the application: Content-Length must count"
                + " bytes and not characters, a response to HEAD must have no body, and the body of each request must"
                + " be read. Until then, set reuse-connections: false for it";
        return new Problem(Subject.application(application), message)
                .warning()
                .called("surplus " + endpoint.shown(), application + " sends more than its responses declare");
    }

    /** A later cause says more than an earlier one. */
    static Map<String, String> causes(
            Map<String, Set<String>> refused, List<FailingEndpoint> failing, List<UnhealthyEndpoint> unhealthy) {
        Map<String, String> causes = new HashMap<>();
        for (FailingEndpoint one : failing) {
            causes.put(one.application() + ' ' + one.address(), one.reason().description() + ": " + remedy(one));
        }
        for (UnhealthyEndpoint one : unhealthy) {
            causes.put(
                    one.application() + ' ' + one.address(),
                    "fails its health check: " + one.reason()
                            + (one.used() ? "; all of its endpoints do, so they are used anyway: " : "; ")
                            + "correct the application, or its key health if the check is wrong");
        }
        refused.forEach((application, addresses) ->
                addresses.forEach(address -> causes.put(application + ' ' + address, ConnectFailures.ADMIN_ADDRESS)));
        return causes;
    }

    /**
     * The cause for what a {@link PortWatch} has found.
     *
     * @param here whether the application runs on the machine that has looked
     */
    public static String cause(PortWatch.Silence silence, InetSocketAddress address, boolean here) {
        String host = address.getAddress().getHostAddress();
        if (silence.instead().isPresent()) {
            return ELSEWHERE + host + ", because the application listens only on "
                    + silence.instead().get().getHostAddress() + ": let it listen on " + host + " too";
        }
        if (here || PortWatch.isLocal(address.getAddress())) {
            return UNREACHABLE + ", because nothing listens there: " + START;
        }
        return UNREACHABLE
                + (silence.result() == Prober.Result.REFUSED
                        ? ": start the application there, let it listen on " + host + ", or correct its port"
                        : ", because " + host + " " + silence.result().text()
                                + ": check that this host runs, and open port " + address.getPort()
                                + " in its firewall");
    }

    /** Whether a cause says that the application listens on another address. */
    public static boolean isElsewhere(String cause) {
        return ofUdp(cause).startsWith(ofUdp(ELSEWHERE));
    }

    /** A cause in the words for an application with the protocol udp. */
    public static String ofUdp(String cause) {
        return cause.replace(UNREACHABLE, "takes no datagrams");
    }

    /** Why endpoints are ejected or unhealthy, by their application, a blank, and their address. */
    public static Map<String, String> reasons(ProxyEngine proxy) {
        Map<String, String> reasons = new HashMap<>();
        for (FailingEndpoint one : proxy.failing()) {
            reasons.put(one.application() + ' ' + one.address(), one.reason().description());
        }
        for (UnhealthyEndpoint one : proxy.unhealthy()) {
            reasons.put(one.application() + ' ' + one.address(), "fails its health check: " + one.reason());
        }
        proxy.failedToStart().forEach(one -> reasons.put(one.application() + ' ' + one.address(), one.reason()));
        return reasons;
    }

    private static String remedy(FailingEndpoint endpoint) {
        InetAddress host =
                IpLiteral.parse(endpoint.address().replaceFirst(":[0-9]+$", "")).orElse(null);
        return switch (endpoint.reason()) {
            // A tunnel and this machine find an application at loopback too.
            case UNREACHABLE ->
                host == null || TunnelAddress.is(host) || PortWatch.isLocal(host)
                        ? START
                        : "start the application there, let it listen on " + host.getHostAddress()
                                + ", and open its port in the firewall";
            case HANDSHAKE ->
                "check its certificate and backend-tls, or set its protocol to http if it does not speak https";
            case SILENT -> "restart the application there";
            case CLOSING -> "look at the application's log there, or set its protocol to https if it speaks that";
            case ERRORS -> "look at the application's log there";
        };
    }
}
