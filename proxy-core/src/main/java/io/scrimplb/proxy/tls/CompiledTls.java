package io.scrimplb.proxy.tls;

import io.netty.handler.ssl.SslContext;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.CertificateValidator;
import io.scrimplb.proxy.spec.ChallengeSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.TlsSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The TLS part of a proxy spec, compiled into certificates that are ready for use. A configuration change creates a new
 * instance, which shares the unchanged certificates with the old one. Callers must hold the proxy's lock.
 */
public final class CompiledTls {
    /**
     * Matches the token of an ACME HTTP challenge, which is base64url without padding (RFC 8555, 8.3). The length limit
     * is our own.
     */
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_-]{1,256}");

    private final TlsContextFactory tlsContexts;
    private final TlsSpec wanted;
    private final Map<CertificateSpec, ServerCertificate> certificates;
    private final Map<String, ServerCertificate> challenges;
    private final CertificateTable table;
    private final List<SpecProblem> problems;

    private CompiledTls(
            TlsContextFactory tlsContexts,
            TlsSpec wanted,
            Map<CertificateSpec, ServerCertificate> certificates,
            Map<String, ServerCertificate> challenges,
            CertificateTable table,
            List<SpecProblem> problems) {
        this.tlsContexts = tlsContexts;
        this.wanted = wanted;
        this.certificates = certificates;
        this.challenges = challenges;
        this.table = table;
        this.problems = List.copyOf(problems);
    }

    /**
     * Returns the initial state, which has no certificates.
     *
     * @param tlsContexts creates the TLS contexts when certificates are added later
     */
    public static CompiledTls none(TlsContextFactory tlsContexts) {
        return new CompiledTls(tlsContexts, TlsSpec.NONE, Map.of(), Map.of(), CertificateTable.EMPTY, List.of());
    }

    /** Compiles new TLS settings, reusing the certificates that have not changed. */
    public CompiledTls next(TlsSpec next) {
        boolean sameProtocols = next.http2() == wanted.http2();
        if (sameProtocols
                && next.certificates().equals(wanted.certificates())
                && next.challenges().equals(wanted.challenges())) {
            return this;
        }
        List<SpecProblem> found = new ArrayList<>();
        Map<CertificateSpec, ServerCertificate> kept = new LinkedHashMap<>();
        for (CertificateSpec spec : next.certificates()) {
            if (kept.containsKey(spec)) {
                continue;
            }
            ServerCertificate before = sameProtocols ? certificates.get(spec) : null;
            ServerCertificate now =
                    before == null ? compile(spec, TlsContextFactory.clientProtocols(next.http2()), found) : before;
            if (now != null) {
                kept.put(spec, now);
            }
        }
        Map<String, ServerCertificate> byHost = new HashMap<>();
        Map<String, String> tokens = new HashMap<>();
        for (ChallengeSpec challenge : next.challenges()) {
            if (challenge instanceof ChallengeSpec.TlsAlpn alpn) {
                addAlpnChallenge(alpn, byHost, found);
            } else if (challenge instanceof ChallengeSpec.Http http) {
                String fault = !TOKEN.matcher(http.token()).matches()
                        ? "the token may only contain letters, digits, '-' and '_'"
                        : tokens.putIfAbsent(http.token(), http.content()) != null
                                ? "the token occurs twice; the first one is used"
                                : null;
                if (fault != null) {
                    found.add(new SpecProblem(SpecProblem.Kind.HTTP_CHALLENGE, http.token(), fault));
                }
            }
        }
        List<ServerCertificate> inOrder = List.copyOf(kept.values());
        return new CompiledTls(
                tlsContexts, next, kept, byHost, new CertificateTable(inOrder, byHost, tokens, next.http2()), found);
    }

    private void addAlpnChallenge(
            ChallengeSpec.TlsAlpn challenge, Map<String, ServerCertificate> byHost, List<SpecProblem> found) {
        String host = challenge.host();
        String fault = byHost.containsKey(host)
                ? "this host has more than one challenge; the first one is used"
                : CertificateValidator.challengeFault(host);
        if (fault != null) {
            found.add(new SpecProblem(SpecProblem.Kind.TLS_CHALLENGE, host, fault));
            return;
        }
        ServerCertificate before = challenges.get(host);
        ServerCertificate now = before != null && before.spec().equals(challenge.certificate())
                ? before
                : compile(challenge.certificate(), List.of(ClientHello.ACME), found);
        if (now != null) {
            byHost.put(host, now);
        }
    }

    private @Nullable ServerCertificate compile(CertificateSpec spec, List<String> protocols, List<SpecProblem> found) {
        String fault = CertificateValidator.fault(spec);
        KeyKind kind = fault == null ? KeyKind.of(spec.key()) : null;
        if (fault == null && kind == null) {
            fault = "the key's curve must be P-256, P-384 or P-521";
        }
        if (fault == null && kind != null) {
            try {
                CertificateContextFactory contexts = tlsContexts.forClients();
                SslContext context = contexts.context(spec, protocols);
                return new ServerCertificate(
                        spec,
                        CertificateValidator.names(spec.chain().get(0)),
                        kind,
                        context,
                        () -> contexts.askingContext(spec, protocols),
                        spec.issuer().isPresent()
                                ? new OnDemandCertificates(spec.issuer().get(), contexts, protocols, System::nanoTime)
                                : null);
            } catch (SSLException | IllegalArgumentException e) {
                fault = "TLS cannot use it: " + e.getMessage();
            }
        }
        found.add(new SpecProblem(SpecProblem.Kind.CERTIFICATE, spec.name(), String.valueOf(fault)));
        return null;
    }

    /** Returns the certificate table that event loops read. */
    public CertificateTable table() {
        return table;
    }

    /** Returns the parts of the spec that were rejected, with the reasons. */
    public List<SpecProblem> problems() {
        return problems;
    }

    List<ServerCertificate> all() {
        List<ServerCertificate> all = new ArrayList<>(certificates.values());
        all.addAll(challenges.values());
        return all;
    }

    /** Releases all certificates. To be called after the event loops have ended. */
    public void release() {
        all().forEach(ServerCertificate::release);
    }

    /**
     * Returns the certificates that this configuration uses but {@code next} does not. The caller must release them
     * once no event loop can still be using them.
     */
    public List<ServerCertificate> removed(CompiledTls next) {
        List<ServerCertificate> gone = all();
        // Certificates are compared by identity, as intended. If next has a new object for the same certificate, the
        // old object still has to be released.
        gone.removeAll(next.all());
        return gone;
    }
}
