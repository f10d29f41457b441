package io.scrimplb.app.acme;

import io.scrimplb.app.acme.order.AcmeService;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts the {@link AcmeService} lazily when the configuration file or {@code defaults/acme} enables automatic
 * certificates. No threads are started or classes loaded before then. If the feature is disabled again, the service
 * keeps its certificates but stops ordering. Thread-safe.
 */
final class AutomaticCertificates implements Feature, BalancerExtension {
    private final Supplier<TlsConfig> tls;
    private final Function<TlsConfig, Feature> factory;
    private final Supplier<List<String>> wildcards;
    private final Supplier<String> fingerprint;
    private final CertificateRegistry registry;
    private final boolean replacing;
    private final Worker worker = Worker.named("acme-switch");

    /**
     * Guards {@code hosts}. It is a separate lock so that updating the hosts never waits for the file I/O in the
     * synchronized methods.
     */
    private final Object hostsLock = new Object();

    private Map<String, Claims> hosts = Map.of();
    private volatile @Nullable AcmeService service;
    private @Nullable FeatureContext context;
    private boolean started;
    private boolean closed;

    /**
     * @param tls supplies the current settings; must not block
     * @param wildcards supplies the wildcards to order; must not block
     * @param fingerprint supplies the argument of {@link AcmeService#setSettings}
     * @param factory creates the {@link AcmeService}. The result type is {@code Feature} so that the JVM does not load
     *     the service class until it is needed
     * @param replacing whether this process is taking over the clients of another process
     */
    AutomaticCertificates(
            Supplier<TlsConfig> tls,
            Supplier<List<String>> wildcards,
            Supplier<String> fingerprint,
            Function<TlsConfig, Feature> factory,
            CertificateRegistry registry,
            boolean replacing) {
        this.tls = tls;
        this.wildcards = wildcards;
        this.fingerprint = fingerprint;
        this.factory = factory;
        this.registry = registry;
        this.replacing = replacing;
    }

    @Override
    public synchronized void open(FeatureContext features) {
        context = features;
        follow();
    }

    @Override
    public synchronized void start() {
        follow();
        started = true;
        if (service != null) {
            service.start();
        }
    }

    @Override
    public void documentsChanged(Configuration documents) {
        settingsChanged();
    }

    @Override
    public void settingsAdopted() {
        settingsChanged();
    }

    /** Reads the settings and the wildcards again. Does not block. */
    void settingsChanged() {
        if (isOn() || service != null) {
            worker.execute(this::follow);
        }
    }

    /** Reconsiders which hosts need an automatic certificate. Does not block. */
    void uploadsChanged() {
        AcmeService running = service;
        if (running != null) {
            running.refresh();
        }
    }

    private synchronized void follow() {
        TlsConfig now = tls.get();
        registry.setAutomatic(now.ordersCertificates());
        if (service == null && now.ordersCertificates() && context != null && !closed) {
            var made = (AcmeService) factory.apply(now);
            if (replacing) {
                made.markReplacing();
            }
            made.open(context);
            if (started) {
                made.start();
            }
            service = made;
        }
        AcmeService running = service;
        if (running != null) {
            running.setSettings(now.ordering().email(), fingerprint.get());
            synchronized (hostsLock) {
                certificateHostsChanged(hosts);
            }
        }
    }

    private boolean isOn() {
        return tls.get().ordersCertificates();
    }

    /** Returns the service, or empty while automatic certificates are disabled. */
    Optional<AcmeService> service() {
        return Optional.ofNullable(isOn() ? service : null);
    }

    @Override
    public void certificateHostsChanged(Map<String, Claims> now) {
        synchronized (hostsLock) {
            hosts = now;
            AcmeService running = service;
            if (running != null) {
                running.setHosts(isOn() ? withWildcards(now) : Map.of());
            }
        }
    }

    /** A covered host is left out even while the order for its wildcard fails, because a CA publishes every name. */
    private Map<String, Claims> withWildcards(Map<String, Claims> served) {
        List<String> configured = wildcards.get();
        Map<String, Claims> wanted = new HashMap<>(served);
        wanted.keySet().removeIf(host -> configured.contains(CertificateNames.wildcard(host)));
        configured.forEach(wildcard -> wanted.put(wildcard, Claims.UNLIMITED));
        return wanted;
    }

    @Override
    public void applied(ProxySpec spec, List<SpecProblem> problems) {
        AcmeService running = service;
        if (running != null) {
            running.applied(AcmeService.answered(spec, problems));
        }
    }

    @Override
    public List<String> certificatesNotReady() {
        AcmeService running = service;
        if (running == null) {
            return isOn() ? List.of("the automatic certificates have not been read yet") : List.of();
        }
        return running.notReady();
    }

    /**
     * Stops the ACME service at the start of shutdown, so that another load balancer takes over ordering certificates.
     */
    @Override
    public void leave() {
        close();
    }

    @Override
    public synchronized void close() {
        closed = true;
        worker.close();
        AcmeService running = service;
        if (running != null) {
            running.close();
        }
    }
}
