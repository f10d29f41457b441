package io.scrimplb.app.acme.upload;

import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.certificates.PrivateKeys;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the uploaded certificates, and passes them to the proxy. Like certificate files, they turn on HTTPS. Thread-safe. */
public final class UploadedCertificates implements Feature, BalancerExtension {
    private static final Logger log = LoggerFactory.getLogger(UploadedCertificates.class);

    /** @param secret the key and the chain as PEM, or an empty string if the certificate was removed */
    record Upload(String name, String secret, long stampMillis) implements NamedSecrets.Entry<Upload> {
        @Override
        public Upload withSecret(String other) {
            return new Upload(name, other, stampMillis);
        }

        @Override
        public String toString() {
            return "Upload[" + name + "]";
        }
    }

    private final BalancerCore balancer;
    private final Runnable listener;
    private final NamedSecrets<Upload> table;
    private List<Upload> published = List.of();
    private volatile List<CertificateSpec> certificates = List.of();

    /** @param listener runs after the uploads in the certificate registry have changed; must not block */
    public UploadedCertificates(BalancerCore balancer, Runnable listener) {
        this.balancer = balancer;
        this.listener = listener;
        this.table = new NamedSecrets<>(balancer, "uploads", Upload.class);
    }

    @Override
    public void open(FeatureContext context) {
        table.onChange(this::publish);
        table.open();
        publish();
        context.addResources(new UploadResources(this, balancer).resources());
    }

    /** Returns the certificates, the latest upload first. */
    List<CertificateSpec> all() {
        return certificates;
    }

    /** Removes one certificate and adds another in one change. The future completes when this proxy has followed. */
    CompletableFuture<Replication> change(Optional<String> removed, Optional<CertificateSpec> added) {
        Map<String, String> secrets = new HashMap<>();
        removed.ifPresent(name -> secrets.put(name, ""));
        added.ifPresent(spec -> secrets.put(spec.name(), pem(spec)));
        return put(secrets);
    }

    static String pem(CertificateSpec certificate) {
        return Pem.of(certificate.key()) + Pem.of(certificate.chain());
    }

    /** Saves the {@link #pem} of each name, or removes the name if the text is empty. */
    CompletableFuture<Replication> put(Map<String, String> secrets) {
        return table.put(stamp -> secrets.entrySet().stream()
                        .map(secret -> new Upload(secret.getKey(), secret.getValue(), stamp))
                        .toList())
                .thenCompose(
                        saved -> balancer.control().change(registry -> false).thenApply(applied -> saved));
    }

    private synchronized void publish() {
        List<Upload> uploads = table.all();
        if (uploads.equals(published)) {
            return;
        }
        published = uploads;
        certificates = uploads.stream()
                .sorted(Comparator.comparingLong(Upload::stampMillis).reversed())
                .flatMap(upload -> read(upload).stream())
                .toList();
        if (uploads.isEmpty()) {
            // HTTPS goes off first, or clients would briefly get a self-signed certificate.
            balancer.config().setHasUploads(false);
        }
        balancer.certificates()
                .replace(
                        CertificateSource.UPLOADED,
                        certificates.stream().map(CertificateEntry::of).toList());
        balancer.config().setHasUploads(!uploads.isEmpty());
        listener.run();
    }

    private static Optional<CertificateSpec> read(Upload upload) {
        byte[] pem = upload.secret().getBytes(StandardCharsets.ISO_8859_1);
        try {
            return Optional.of(new CertificateSpec(upload.name(), CertificateChains.read(pem), PrivateKeys.read(pem)));
        } catch (PemException e) {
            log.warn("the uploaded certificate {} {}; upload it again", upload.name(), e.getMessage());
            return Optional.empty();
        }
    }

    @Override
    public List<ExportedTable> exportedTables() {
        return List.of(new ExportedUploads(this, balancer.clock()));
    }

    @Override
    public List<String> certificatesNotReady() {
        return table.isFetching() ? List.of("the uploaded certificates are still being fetched") : List.of();
    }

    @Override
    public void close() {
        table.close();
    }
}
