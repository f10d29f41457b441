package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.certificates.TlsMaterial;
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

    /** @param acme supplies the reasons why ACME certificates are not available yet */
    CertificateDelivery(ControlLoop control, Supplier<List<String>> acme) {
        this.acme = acme;
        this.control = control;
    }

    /** Replaces the certificates of TLS listeners. Calls must not overlap. */
    void deliver(TlsMaterial material) {
        control.material(material);
        // Queue a no-op behind the certificate update. The control loop works in order, so this future completes once
        // the certificates are in use.
        latest = control.change(registry -> false);
    }

    /**
     * Returns the reasons why certificates held by this load balancer or a peer are not being served yet, or an empty
     * list if all are served.
     */
    List<String> notReady() {
        // Check for pending ACME fetches before checking isComplete(). In the opposite order, a certificate that
        // arrives between the two checks would pass both although the proxy does not use it yet.
        List<String> fetching = acme.get();
        return fetching.isEmpty() && !isComplete() ? List.of("the certificates are not in use yet") : fetching;
    }

    /** Returns whether the proxy uses the latest certificates. */
    boolean isComplete() {
        return latest.isDone();
    }
}
