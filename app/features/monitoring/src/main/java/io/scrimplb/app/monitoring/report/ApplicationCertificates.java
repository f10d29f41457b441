package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.status.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the certificates with which this load balancer serves the domains of an application. Immutable. */
final class ApplicationCertificates {
    /** From best to worst. */
    enum State {
        VALID,
        /** It is a Cloudflare origin certificate, which browsers refuse. */
        ONLY_BEHIND_CLOUDFLARE,
        ORDERING,
        /** There is none, or it has expired or is not valid yet. */
        MISSING
    }

    /**
     * The certificate of one domain.
     *
     * @param name the name in the list of certificates; null, like the source, if the list has none for the domain
     * @param message what the operator has to fix; empty if nothing
     */
    record Coverage(
            String domain,
            State state,
            @Nullable String name,
            @Nullable String source,
            @Nullable Instant notAfter,
            Optional<String> message,
            Optional<String> hint) {

        Optional<Id> id() {
            return source == null || name == null ? Optional.empty() : Optional.of(new Id(source, name));
        }

        boolean needsAttention() {
            return message.isPresent();
        }
    }

    /** Identifies an entry in the list of certificates. */
    record Id(String source, String name) {}

    private static final Comparator<Coverage> BEST_FIRST =
            Comparator.comparing(Coverage::state).thenComparing(Coverage::needsAttention);

    private final Map<String, List<CertificateStatus>> byHost = new HashMap<>();
    private final Set<String> httpsPorts;
    private final boolean automatic;

    /** @param automatic whether certificates are ordered from a CA */
    ApplicationCertificates(Status status, boolean automatic) {
        this.automatic = automatic;
        httpsPorts = status.listeners().stream()
                .filter(listener -> listener.protocol().equals("https"))
                .map(ListenerStatus::name)
                .collect(Collectors.toSet());
        for (CertificateStatus certificate : status.certificates()) {
            if (certificate.origin() != CertificateSource.SELF_SIGNED) {
                // A certificate that has not been issued is named after its host.
                for (String host : certificate.hosts().isEmpty() ? List.of(certificate.name()) : certificate.hosts()) {
                    byHost.computeIfAbsent(host, first -> new ArrayList<>()).add(certificate);
                }
            }
        }
    }

    /** Returns the domain that is worst off, or empty if the application has no domain that needs a certificate. */
    Optional<Coverage> of(ApplicationStatus application) {
        return ofDomains(application)
                .max(Comparator.comparing(Coverage::needsAttention).thenComparing(Coverage::state));
    }

    /** Returns the applications that each certificate serves, or will serve once it has been issued. */
    Map<Id, List<ApplicationStatus>> users(List<ApplicationStatus> applications) {
        Map<Id, List<ApplicationStatus>> users = new HashMap<>();
        for (ApplicationStatus application : applications) {
            ofDomains(application)
                    .flatMap(coverage -> coverage.id().stream())
                    .distinct()
                    .forEach(id -> users.computeIfAbsent(id, first -> new ArrayList<>())
                            .add(application));
        }
        return users;
    }

    private Stream<Coverage> ofDomains(ApplicationStatus application) {
        return application.routes().stream()
                .filter(route -> route.kind() == Route.Kind.HTTP
                        && httpsPorts.contains(ListenPort.of(route).toString()))
                .map(Route::host)
                .filter(host -> !host.isEmpty() && !host.equals("*"))
                .map(this::ofDomain);
    }

    private Coverage ofDomain(String domain) {
        return Stream.of(domain, CertificateNames.wildcard(domain))
                .flatMap(host -> byHost.getOrDefault(host, List.of()).stream())
                .map(certificate -> coverage(domain, certificate))
                .min(BEST_FIRST)
                .orElseGet(() -> uncovered(domain));
    }

    private static Coverage coverage(String domain, CertificateStatus certificate) {
        boolean isValid = certificate.notAfter() != null
                && certificate.dateProblem().stream()
                        .allMatch(problem -> problem.is(PlatformProblem.CERTIFICATE_EXPIRING));
        State ifValid = certificate.onlyBehindCloudflare() ? State.ONLY_BEHIND_CLOUDFLARE : State.VALID;
        State otherwise = certificate.isBeingOrdered() ? State.ORDERING : State.MISSING;
        Optional<Problem> fault = certificate.fault();
        return new Coverage(
                domain,
                isValid ? ifValid : otherwise,
                certificate.name(),
                certificate.origin().label(),
                certificate.notAfter(),
                fault.map(Problem::message),
                fault.map(Problem::hint));
    }

    private Coverage uncovered(String domain) {
        if (automatic) {
            // The domain is so new that its order is not listed yet.
            return new Coverage(domain, State.ORDERING, null, null, null, Optional.empty(), Optional.empty());
        }
        Problem fault = PlatformProblem.DOMAIN_WITHOUT_CERTIFICATE.of(arg("domains", domain));
        return new Coverage(
                domain, State.MISSING, null, null, null, Optional.of(fault.message()), Optional.of(fault.hint()));
    }
}
