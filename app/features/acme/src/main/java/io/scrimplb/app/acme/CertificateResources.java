package io.scrimplb.app.acme;

import io.scrimplb.app.acme.order.AcmeService;
import io.scrimplb.app.acme.order.RenewalReply;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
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
        String name = request.variable("name");
        try {
            return reply(name, service.get().renew(name));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Reply.text(503, "this load balancer is shutting down; try another load balancer");
        }
    }

    static Reply reply(String name, RenewalReply reply) {
        return switch (reply.outcome()) {
            case ACCEPTED ->
                Reply.message(reply.message())
                        .withChange(Change.of(Change.Kind.CERTIFICATE, "New certificate for " + name, "requested"));
            case REFUSED -> Reply.text(409, reply.message());
            case UNKNOWN -> Reply.text(404, reply.message());
        };
    }
}
