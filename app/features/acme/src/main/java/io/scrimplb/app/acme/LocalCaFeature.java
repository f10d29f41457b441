package io.scrimplb.app.acme;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.local.LocalCa;
import io.scrimplb.app.acme.order.AcmeSettings;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which hosts use the {@link LocalCa}, and starts it when a host, an operator or another load balancer first
 * needs it. No threads are started or classes loaded before then. Thread-safe.
 */
final class LocalCaFeature implements Feature, BalancerExtension {
    private static final int REPLY_SECONDS = 9;
    private static final Logger log = LoggerFactory.getLogger(LocalCaFeature.class);

    private final BalancerCore balancer;

    private final AtomicReference<@Nullable LocalCa> running = new AtomicReference<>();
    private volatile boolean closed;
    private volatile boolean httpsNoteLogged;

    LocalCaFeature(BalancerCore balancer) {
        this.balancer = balancer;
    }

    @Override
    public void open(FeatureContext context) {
        if (Files.exists(balancer.files().path(LocalCa.FILE))) {
            LocalCa ca = create();
            ca.restore(this::select);
            activate(ca);
        }
        balancer.peers().onDemand(LocalCa.HELLO_TOPIC, this::authority);
        context.addResources(List.of(new Resource("POST", LocalCa.RESOURCE, Access.OPERATE, this::publish)));
    }

    private LocalCa create() {
        return new LocalCa(
                balancer.peers(),
                balancer.roster(),
                balancer.files(),
                peer -> balancer.cluster().membership().isPresent()
                        && balancer.access().directory().isCurrent(peer),
                balancer.certificates(),
                Worker.named("local-ca"),
                balancer.clock());
    }

    /** Starts the CA, unless another thread was faster. It takes no lock, because the cluster's thread calls it. */
    private void activate(LocalCa ca) {
        if (running.compareAndSet(null, ca) && !closed) {
            balancer.context().addProblems(ca::problems);
            ca.open();
        }
    }

    private LocalCa authority() {
        if (running.get() == null) {
            activate(create());
        }
        return Objects.requireNonNull(running.get());
    }

    private Reply publish(AdminRequest request) {
        String replace = request.parameter("replace").orElse("false");
        if (!List.of("true", "false").contains(replace)) {
            return Reply.text(400, "replace must be true or false");
        }
        CompletableFuture<Reply> reply = authority().publish(Boolean.parseBoolean(replace));
        // The caller may connect as soon as it has the root, so wait for the proxy. The first round opens the HTTPS
        // port, which determines the hosts that need a certificate. The second round installs their certificates.
        reply.thenCompose(saved -> install())
                .thenCompose(opened -> install())
                .completeOnTimeout(true, REPLY_SECONDS, TimeUnit.SECONDS)
                .join();
        return reply.getNow(Reply.text(503, "the root has not been saved yet; try again"));
    }

    /** Issues the missing certificates. The future completes when the control loop has applied them. */
    private CompletableFuture<Boolean> install() {
        return authority()
                .issuePending()
                .thenCompose(issued -> balancer.control().change(registry -> false))
                .thenApply(status -> true);
    }

    @Override
    public void certificateHostsChanged(Map<String, Claims> now) {
        update(now.keySet());
    }

    /** A new spec may have other certificate files, and therefore leave other hosts to the local CA. */
    @Override
    public void applied(ProxySpec spec, List<SpecProblem> problems) {
        // Planning again would fail too, and with it the spec that keeps the other sites running.
        if (!balancer.registry().hasPlan()) {
            return;
        }
        update(balancer.registry().plan().certificateHosts().keySet());
        if (!httpsNoteLogged) {
            logHttpsNote(spec);
        }
    }

    /** Logs how to get HTTPS, because no command prints that note for names that come from files or labels. */
    private void logHttpsNote(ProxySpec spec) {
        Set<String> applications = new HashSet<>();
        for (RouteSpec route : spec.routes()) {
            if (CertificateNames.isLocal(route.host())) {
                applications.add(route.upstream());
            }
        }
        if (!applications.isEmpty()) {
            for (String note : balancer.registry().plan().localHttpsNotes(applications)) {
                log.info("{}", note);
                httpsNoteLogged = true;
            }
        }
    }

    private void update(Set<String> hosts) {
        Set<String> selected = select(hosts);
        if (!selected.isEmpty() || running.get() != null) {
            authority().setHosts(selected);
        }
    }

    /** Returns the local names for which neither a certificate file nor a private ACME CA is responsible. */
    private Set<String> select(Set<String> candidates) {
        boolean ordering = balancer.config().tls().ordersCertificates();
        Set<String> local = new HashSet<>();
        for (String host : candidates) {
            if (CertificateNames.isLocal(host)
                    && !(ordering
                            && AcmeSettings.canOrderLocal(
                                    AcmeConfig.of(balancer.config().acmeSettings()), host))) {
                local.add(host);
            }
        }
        if (!local.isEmpty()) {
            Set<String> covered = new HashSet<>();
            for (CertificateSpec certificate :
                    balancer.certificates().material().certificates()) {
                covered.addAll(CertificateNames.hosts(certificate.chain().get(0)));
            }
            local.removeIf(host -> CertificateNames.covers(covered, host));
        }
        return local;
    }

    @Override
    public List<String> certificatesNotReady() {
        LocalCa ca = running.get();
        return ca != null && ca.isIssuing() ? List.of("the certificates for local names are being issued") : List.of();
    }

    @Override
    public void close() {
        closed = true;
        LocalCa ca = running.get();
        if (ca != null) {
            ca.close();
        }
    }
}
