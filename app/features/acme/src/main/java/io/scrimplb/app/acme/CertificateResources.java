package io.scrimplb.app.acme;

import io.scrimplb.app.acme.order.AcmeService;
import io.scrimplb.app.acme.order.RenewalReply;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import java.util.Optional;
import java.util.function.Supplier;

/** The admin API resource that lets operators renew a certificate. Thread-safe. */
public final class CertificateResources {
    private final Supplier<Optional<AcmeService>> automatic;

    /** @param automatic supplies the ACME service, or empty while automatic certificates are disabled */
    CertificateResources(Supplier<Optional<AcmeService>> automatic) {
        this.automatic = automatic;
    }

    public Resource resource() {
        return new Resource("POST", "/api/v1/certificates/{name}/renew", Access.OPERATE, this::renew);
    }

    private Reply renew(AdminRequest request) {
        Optional<AcmeService> service = automatic.get();
        if (service.isEmpty()) {
            return Reply.text(404, "this load balancer does not order certificates, because 'acme' is not configured");
        }
        RenewalReply reply;
        try {
            reply = service.get().renew(request.variable("name"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Reply.text(503, "this load balancer is shutting down; try another load balancer");
        }
        return switch (reply.outcome()) {
            case ACCEPTED -> Reply.message(reply.message());
            case REFUSED -> Reply.text(409, reply.message());
            case UNKNOWN -> Reply.text(404, reply.message());
        };
    }
}
