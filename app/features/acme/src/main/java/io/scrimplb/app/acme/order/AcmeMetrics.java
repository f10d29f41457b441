package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of automatic certificates. Thread-safe. */
final class AcmeMetrics {
    static final Descriptor ACME_ORDERS =
            new Descriptor("scrimp_acme_orders_total", "Certificate orders finished by this load balancer.");
    private static final Descriptor ACME_LEADS =
            new Descriptor("scrimp_acme_leads", "1 on the load balancer that orders certificates, 0 on the others.");

    /** The CA issued a certificate. */
    static final String ISSUED = "issued";

    /** The CA rejected the order. */
    static final String FAILED = "failed";

    /** The order failed in a way that does not count toward the CA's rate limits, such as a network error. */
    static final String PUT_OFF = "put-off";

    private final Metrics meters;
    private volatile boolean leads;

    AcmeMetrics(Metrics meters) {
        this.meters = meters;
        meters.addGauge(ACME_LEADS, () -> leads ? 1 : 0);
        List.of(ISSUED, FAILED, PUT_OFF).forEach(this::counter);
    }

    /**
     * Updates the leader gauge.
     *
     * @param now whether this load balancer is currently in charge of ordering certificates
     */
    void setLeading(boolean now) {
        leads = now;
    }

    /** @param result {@link #ISSUED}, {@link #FAILED} or {@link #PUT_OFF} */
    void orderEnded(String result) {
        counter(result).increment();
    }

    private LongAdder counter(String result) {
        return meters.addCounter(ACME_ORDERS, "result", result);
    }
}
