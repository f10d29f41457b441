package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.Values;
import java.util.List;

/** Checks that the settings for TLS towards clients fit together. */
final class TlsChecks {
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;

    private final ProblemList problems;

    TlsChecks(ProblemList problems) {
        this.problems = problems;
    }

    /** @param values the values of {@code load-balancer-config} */
    void check(Values values) {
        checkPair(values, LoadBalancerSchema.TLS_CHAIN, LoadBalancerSchema.TLS_KEY);
        checkPair(values, LoadBalancerSchema.TLS_KEY, LoadBalancerSchema.TLS_CHAIN);
        checkRedirectPort(values);
        checkRedirectTarget(values);
        values.find(LoadBalancerSchema.ACME).ifPresent(acme -> {
            checkAcme(acme);
            checkHttpChallenge(values, acme);
        });
    }

    private void checkPair(Values values, Key<?> one, Key<?> other) {
        if (values.has(one) && !values.has(other)) {
            problems.add(values, one, "is set without " + other.name() + "; a certificate needs both");
        }
    }

    private void checkRedirectPort(Values values) {
        values.find(LoadBalancerSchema.HTTPS_REDIRECT_PORT).ifPresent(redirect -> {
            if (redirect.port() == HTTPS_PORT) {
                problems.add(
                        values,
                        LoadBalancerSchema.HTTPS_REDIRECT_PORT,
                        redirect.port() + " is the port of https; use another one, such as " + HTTP_PORT);
            }
        });
    }

    private void checkRedirectTarget(Values values) {

        if (LoadBalancerSchema.hasCertificates(values) && isPlain(values, HTTPS_PORT) && redirects(values)) {
            problems.add(
                    values,
                    LoadBalancerSchema.PLAIN_PORTS,
                    HTTPS_PORT
                            + " cannot be a plain port, because clients are redirected to https there; remove it, or set"
                            + " https-redirect-port to off");
        }
    }

    /** Checks {@code email} and {@code agree-to-terms}. */
    void checkAccount(Values acme) {
        if (!acme.has(AcmeSchema.EMAIL)) {
            problems.add(acme.origin(), acme.path(AcmeSchema.EMAIL), "is required");
        }
        if (acme.is(AcmeSchema.TERMS, agreed -> !agreed)) {
            problems.add(
                    acme,
                    AcmeSchema.TERMS,
                    "must be true to order certificates; read the terms of the authority and agree to them, or remove acme");
        }
        acme.find(AcmeSchema.EMAIL)
                .filter(email -> !email.matches("[^\\s@,?]+@[^\\s@,?]+"))
                .ifPresent(email -> problems.add(
                        acme, AcmeSchema.EMAIL, QuotedText.quote(email) + " is not a valid e-mail address"));
    }

    private void checkAcme(Values acme) {
        if (AcmeSchema.isOn(acme)) {
            checkAccount(acme);
        }
        acme.find(AcmeSchema.DNS).ifPresent(dns -> DnsProviderSchema.check(dns, AcmeSchema.DNS_PROVIDER, problems));
        if (acme.has(AcmeSchema.DNS) && acme.has(AcmeSchema.DNS_HOOK)) {
            problems.add(acme, AcmeSchema.DNS_HOOK, "cannot be used together with dns; remove one of the two");
        }
        if (acme.is(AcmeSchema.CHALLENGE, AcmeConfig.Challenge.DNS_01::equals)
                && !acme.has(AcmeSchema.DNS)
                && !acme.has(AcmeSchema.DNS_HOOK)) {
            problems.add(
                    acme.origin(AcmeSchema.CHALLENGE),
                    acme.path(AcmeSchema.DNS),
                    "is required with challenge dns-01: name your DNS provider there, or a program in dns-hook");
        }
    }

    /**
     * With only http-01, orders fail unless some port answers plain HTTP. It need not be port 80, because a proxy in
     * front may forward port 80 to any other.
     */
    private void checkHttpChallenge(Values values, Values acme) {
        if (!acme.is(AcmeSchema.CHALLENGE, AcmeConfig.Challenge.HTTP_01::equals)) {
            return;
        }
        if (!redirects(values) && !hasPlainStaticBackend(values)) {
            problems.add(
                    acme,
                    AcmeSchema.CHALLENGE,
                    "is http-01, but no port may answer plain HTTP for it: remove https-redirect-port, or set challenge to auto or tls-alpn-01");
        }
    }

    /** Whether a static backend has a listener with plain HTTP. Announced applications may come and go. */
    private static boolean hasPlainStaticBackend(Values values) {
        return values.find(LoadBalancerSchema.STATIC_BACKENDS).orElse(List.of()).stream()
                .filter(backend -> !backend.is(ApplicationSchema.PROTOCOL, protocol -> !protocol.isHttp()))
                .anyMatch(backend -> backend.is(ApplicationSchema.LISTEN_PORT, port -> isPlain(values, port)));
    }

    private static boolean redirects(Values values) {
        return !values.is(
                LoadBalancerSchema.HTTPS_REDIRECT_PORT, redirect -> redirect.way() == TlsConfig.Redirect.Way.OFF);
    }

    private static boolean isPlain(Values values, int port) {
        return values.is(LoadBalancerSchema.PLAIN_PORTS, ports -> ports.contains(port));
    }
}
