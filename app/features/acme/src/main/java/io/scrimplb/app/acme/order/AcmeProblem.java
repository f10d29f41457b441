package io.scrimplb.app.acme.order;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.ProblemCode;

/** The problems of automatic certificates. */
public enum AcmeProblem implements ProblemCode {
    ACME_ORDER_FAILED(error(
            "certificate",
            "The order for {name} failed",
            "The certificate could not be ordered: {error}. The order will be tried again at {time}.",
            "")),
    ACME_TOO_MANY_ORDERS(error(
            "certificate",
            "The order for {name} has to wait",
            "So many certificates were ordered in the last three hours that more would exceed the CA's limit. This one"
                    + " will be ordered at {time}.",
            "A wildcard certificate covers many names with one order.")),
    WILDCARD_PORT_USED_BY_APPLICATION(warning(
            "certificate",
            "The wildcard {name} cannot use port 53",
            "One of your applications listens on port 53, so the CA cannot validate {name} through its NS record.",
            "Give the wildcard your DNS provider's token instead: in the console, or by moving it to acme.wildcards and"
                    + " setting acme.dns. Or give the application another listen-port.")),
    ACME_ORDERS_PAUSED(error(
            "certificate",
            "The order for {name} has to wait",
            "Orders are paused after a failure. This certificate will be ordered at {time}.",
            "Run 'scrimp certs' to see why the other orders have failed.")),
    ACME_HOST_INVALID(error(
            "certificate",
            "No certificate can be ordered for {name}",
            "{name} is not a host name that a CA accepts.",
            "Use a name such as example.com, with at least one dot and otherwise only letters, digits and hyphens.")),
    ACME_HOST_IS_ADDRESS(error(
            "certificate",
            "No certificate can be ordered for {name}",
            "{name} is a private or reserved IP address, for which no public CA issues certificates.",
            "Use a domain name or a public address, or provide a certificate file. If the CA is your own, set"
                    + " acme.private.")),
    ACME_HOST_NOT_GRANTED(
            error(
                    "certificate",
                    "No certificate can be ordered for {name}",
                    "The token of the application's backend does not list {name}.",
                    "Give the backend a token that lists it among its domains. A wildcard can be added to acme.wildcards instead.")),
    ACME_HOST_PRIVATE(error(
            "certificate",
            "No certificate can be ordered for {name}",
            "{name} ends in .{suffix}, for which no public CA issues certificates.",
            "Use a public domain, or provide a certificate file.")),
    ACME_WILDCARD_NEEDS_DNS(
            error(
                    "certificate",
                    "No certificate can be ordered for {name}",
                    "{name} is a wildcard, which can be validated only through DNS.",
                    "List it in acme.delegated-wildcards, configure acme.dns or acme.dns-hook, or provide a certificate file. If the wildcard comes from Traefik's"
                            + " tls.domains, setting docker.traefik-wildcards to false orders each host instead, which makes its name public.")),
    ACME_TOO_MANY_HOSTS(error(
            "certificate",
            "No certificate can be ordered for {name}",
            "At most {limit} hosts can have automatic certificates, and {name} would exceed that limit.",
            "Use a wildcard domain, or provide a certificate file.")),
    ACME_CERTIFICATES_NOT_SAVED(warning(
            "acme",
            "{machine} cannot save automatic certificates",
            "{count} certificates, including the one for {host}, cannot be saved: {error}. They are in use,"
                    + " but would be lost in a restart.",
            "Check the free space and the permissions of the state directory.")),
    ACME_STATE_NOT_SAVED(warning(
            "acme",
            "{machine} cannot save automatic certificates",
            "No certificates are ordered, because {error}.",
            "Check the free space and the permissions of the state directory.")),
    ACME_NOT_CONFIGURED_EVERYWHERE(
            warning(
                    "acme",
                    "{machine} cannot share automatic certificates",
                    "The automatic certificates are not sent to {members},"
                            + " because the acme settings there are missing or different.",
                    "Keep 'acme' in the configuration of only one load balancer, and out of local-settings. Then restart the others."));

    private final Definition definition;

    AcmeProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
