package io.scrimplb.app.acme.upload;

import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code /api/v1/uploaded-certificates}. No response or log line contains a key. Thread-safe. */
final class UploadResources {
    private static final String PATH = "/api/v1/uploaded-certificates";
    private static final int REPLY_SECONDS = 9;

    private static final Logger log = LoggerFactory.getLogger(UploadResources.class);

    record Submission(String certificate, String key, Optional<String> replaces) {}

    record Described(String name, List<String> hosts, Instant notAfter, boolean superseded) {}

    record Listing(List<Described> certificates) {}

    record Outcome(Described certificate, List<String> warnings) {}

    private final UploadedCertificates uploads;
    private final BalancerCore balancer;

    UploadResources(UploadedCertificates uploads, BalancerCore balancer) {
        this.uploads = uploads;
        this.balancer = balancer;
    }

    List<Resource> resources() {
        return List.of(
                new Resource("GET", PATH, Access.READ, request -> list()),
                new Resource("POST", PATH, Access.OPERATE, this::upload),
                new Resource("DELETE", PATH + "/{name}", Access.OPERATE, this::remove));
    }

    private Reply list() {
        return Reply.jsonLine(
                200, new Listing(uploads.all().stream().map(this::describe).toList()));
    }

    private Reply upload(AdminRequest request) throws RequestRefusedException {
        Submission submission = submission(request);
        CertificateSpec added = UploadParser.parse(
                submission.certificate(), submission.key(), balancer.clock().instant());
        Optional<String> replaces = submission.replaces().flatMap(this::find).map(CertificateSpec::name);
        List<CertificateSpec> replaced = Stream.concat(replaces.stream(), Stream.of(added.name()))
                .distinct()
                .flatMap(name -> find(name).stream())
                .toList();
        if (replaced.isEmpty() && uploads.all().size() >= NamedSecrets.MAX_ENTRIES) {
            return Reply.text(
                    409, "there are already " + NamedSecrets.MAX_ENTRIES + " uploaded certificates; remove one first");
        }
        var outcome = new Outcome(describe(added), warnings().forUpload(added, replaced));
        if (request.isDryRun()) {
            return Reply.jsonLine(200, outcome);
        }
        log.info("{} uploads the certificate {}", request.caller().name(), added.name());
        boolean isRepeated = replaced.size() == 1 && replaced.get(0).chain().equals(added.chain());
        return await(uploads.change(replaces, Optional.of(added)), outcome)
                .withChangeIf(!isRepeated, change(added, "uploaded"));
    }

    private Reply remove(AdminRequest request) throws RequestRefusedException {
        CertificateSpec removed = find(request.variable("name"))
                .orElseThrow(() -> new RequestRefusedException(404, "no uploaded certificate has this name"));
        var outcome = new Outcome(
                describe(removed), warnings().forRemoval(removed, uploads.all().size() == 1));
        if (request.isDryRun()) {
            return Reply.jsonLine(200, outcome);
        }
        log.info("{} removes the uploaded certificate {}", request.caller().name(), removed.name());
        return await(uploads.change(Optional.of(removed.name()), Optional.empty()), outcome)
                .withChange(change(removed, "removed"));
    }

    private static Change change(CertificateSpec certificate, String action) {
        return Change.of(Change.Kind.CERTIFICATE, "Certificate " + certificate.name(), action);
    }

    private UploadWarnings warnings() {
        return new UploadWarnings(
                balancer.certificates(),
                balancer.config().tls(),
                balancer.listen(),
                balancer.control().status().registry().applications(),
                balancer.clock().instant());
    }

    private Optional<CertificateSpec> find(String name) {
        return uploads.all().stream()
                .filter(upload -> upload.name().equalsIgnoreCase(name))
                .findFirst();
    }

    private Described describe(CertificateSpec certificate) {
        return new Described(
                certificate.name(),
                CertificateNames.hosts(certificate.chain().get(0)),
                certificate.chain().get(0).getNotAfter().toInstant(),
                balancer.certificates().isSuperseded(certificate));
    }

    private static Reply await(CompletableFuture<Replication> change, Outcome outcome) {
        return change.thenApply(saved -> ReplicatedReply.of(saved, outcome))
                .completeOnTimeout(
                        Reply.text(503, "the change has not been saved yet; try again"),
                        REPLY_SECONDS,
                        TimeUnit.SECONDS)
                .join();
    }

    private static Submission submission(AdminRequest request) throws RequestRefusedException {
        try {
            return request.exactJson(Submission.class);
        } catch (RequestRefusedException e) {
            // The parser's message could quote the key.
            throw new RequestRefusedException(400, "the body must be JSON with the PEM texts 'certificate' and 'key'");
        }
    }
}
