package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.proxy.ProxyEngine;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Keeps the client ports closed during the start if another load balancer is running. A client that is refused tries
 * the next address at once, whereas one that is connected waits until it gives up.
 *
 * <p>The start ends only when the ports are open, so that the operator can then restart the next load balancer. Used only
 * by the thread that starts the features.
 */
final class LateListening {
    /** The gate has its own limit. This one keeps a failing control thread from hanging the start. */
    private static final Duration MAX_WAIT = ClientGate.MAX_WAIT.multipliedBy(3);

    private final ProxyEngine proxy;
    private final ControlLoop control;
    private final ClientGate gate;
    private final ClusterMembership cluster;
    private final BooleanSupplier isNewcomer;
    private final BooleanSupplier canForward;
    private boolean refusing;

    /**
     * @param isNewcomer whether this load balancer is waiting for its first settings from another one
     * @param canForward whether the certificates are in use, and the tunnels of the announced endpoints are open
     */
    LateListening(
            ProxyEngine proxy,
            ControlLoop control,
            ClientGate gate,
            ClusterMembership cluster,
            BooleanSupplier isNewcomer,
            BooleanSupplier canForward) {
        this.proxy = proxy;
        this.control = control;
        this.gate = gate;
        this.cluster = cluster;
        this.isNewcomer = isNewcomer;
        this.canForward = canForward;
    }

    /** Call this after joining the cluster, and before the first spec is applied. */
    void refuseUnlessAlone() {
        refusing = !cluster.isOnlyBalancer() || isNewcomer.getAsBoolean();
        if (refusing) {
            proxy.setRefusingClients(true);
            // The view of the running cluster tells for which backends to wait, and its load balancers serve the
            // clients meanwhile.
            gate.markRoutesKnown();
            gate.alsoAwait(() -> cluster.isOnlyBalancer() || (control.status().settled() && canForward.getAsBoolean()));
        }
    }

    /** Opens the ports as soon as the gate lets clients in. Blocks until then. */
    void listen() {
        if (refusing) {
            var listening = gate.opened().thenCompose(open -> {
                proxy.setRefusingClients(false);
                control.applyAgain();
                return control.change(registry -> false);
            });
            TimeLimit.awaitOrElse(listening, MAX_WAIT, control.status());
        }
    }
}
