package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.certificates.TlsMaterial;
import io.scrimplb.app.routing.control.ControlLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/** Passes certificates on to the control loop, and knows whether clients get them yet. Thread-safe. */
final class CertificateDelivery {
    private final ControlLoop control;
    private final Supplier<List<String>> acme;
    private volatile Future<?> latest = CompletableFuture.completedFuture(null);

    /** @param acme why automatic certificates are not there yet */
    CertificateDelivery(ControlLoop control, Supplier<List<String>> acme) {
        this.acme = acme;
        this.control = control;
    }

    /** Replaces the certificates of TLS listeners. Calls must not overlap. */
    void deliver(TlsMaterial material) {
        control.material(material);
        // Completed after the event before it is in force.
        latest = control.change(registry -> false);
    }

    /** Why clients do not get the certificates yet that this load balancer or another one has; empty if they do. */
    List<String> notReady() {
        // In this order, because fetched certificates are delivered before they count as fetched.
        List<String> fetching = acme.get();
        return fetching.isEmpty() && !isComplete() ? List.of("the certificates are not in use yet") : fetching;
    }

    /** Whether the proxy uses the latest certificates. */
    boolean isComplete() {
        return latest.isDone();
    }
}
