package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.routing.control.ControlLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/** Passes certificates to the control loop and tracks whether the proxy is serving them yet. Thread-safe. */
final class CertificateDelivery {
    private final ControlLoop control;
    private final Supplier<List<String>> acme;
    private volatile Future<?> latest = CompletableFuture.completedFuture(null);

    /**
     * @param acme supplies messages about the ACME certificates that are still being fetched; an empty list if there
     *     are none
     */
    CertificateDelivery(ControlLoop control, Supplier<List<String>> acme) {
        this.acme = acme;
        this.control = control;
    }

    /** Replaces the certificates of TLS listeners. Calls must not overlap. */
    void deliver(TlsMaterial material) {
        control.setTlsMaterial(material);
        // Queue a no-op behind the certificate update. The control loop works in order, so this future completes once
        // the certificates are in use.
        latest = control.change(registry -> false);
    }

    /**
     * Returns messages about certificates that are not ready, or an empty list if all are ready. A certificate may
     * still be on its way from a peer, or the proxy may not have installed it yet.
     */
    List<String> notReady() {
        // Read the pending ACME fetches before calling isComplete(). Otherwise a certificate could arrive between the
        // two calls, and we would report readiness before the proxy uses that certificate.
        List<String> fetching = acme.get();
        return fetching.isEmpty() && !isComplete() ? List.of("the certificates are not in use yet") : fetching;
    }

    /** Returns whether the proxy uses the latest certificates. */
    boolean isComplete() {
        return latest.isDone();
    }
}
