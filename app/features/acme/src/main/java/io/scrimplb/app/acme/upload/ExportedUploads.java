package io.scrimplb.app.acme.upload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Exports the uploaded certificates. The chain is left out together with its key, so that a file from before a renewal
 * keeps the renewed certificate. Thread-safe.
 */
final class ExportedUploads implements ExportedTable {
    private final UploadedCertificates uploads;
    private final Clock clock;

    ExportedUploads(UploadedCertificates uploads, Clock clock) {
        this.uploads = uploads;
        this.clock = clock;
    }

    @Override
    public String name() {
        return "certificates";
    }

    @Override
    public String description() {
        return "Uploaded certificates, each as its key and its chain.";
    }

    @Override
    public JsonNode export(boolean withSecrets) {
        var section = Json.object();
        entries().forEach((name, pem) -> section.put(name, withSecrets ? pem.asText() : QuotedText.MASK));
        return section;
    }

    @Override
    public Map<String, JsonNode> entries() {
        Map<String, JsonNode> entries = new TreeMap<>();
        uploads.all().forEach(upload -> entries.put(upload.name(), TextNode.valueOf(UploadedCertificates.pem(upload))));
        return entries;
    }

    @Override
    public Map<String, JsonNode> read(ConfigNode section, ProblemList problems, List<String> risks) {
        Map<String, JsonNode> present = entries();
        if (!(section instanceof ConfigNode.Mapping mapping)
                || mapping.entries().size() > NamedSecrets.MAX_ENTRIES) {
            problems.add(
                    section.origin(),
                    name(),
                    "must have at most " + NamedSecrets.MAX_ENTRIES + " domains, each with a key and a chain as PEM");
            return present;
        }
        Map<String, JsonNode> wanted = new TreeMap<>();
        mapping.entries().forEach((name, entry) -> {
            String text = entry.value() instanceof ConfigNode.Scalar scalar ? scalar.text() : "";
            boolean isLeftOut = text.equals(QuotedText.MASK);
            JsonNode known = present.get(name);
            if (known != null && (isLeftOut || text.equals(known.asText()))) {
                wanted.put(name, known);
            } else if (isLeftOut) {
                risks.add("the certificate " + QuotedText.line(name) + " is skipped, because the file lacks its key."
                        + " Until you upload it in the console, its sites may be served without HTTPS");
            } else {
                try {
                    wanted.put(name, TextNode.valueOf(validated(name, text)));
                } catch (BadValueException e) {
                    problems.add(entry.keyOrigin(), name() + "." + QuotedText.line(name), e.reason());
                }
            }
        });
        return wanted;
    }

    private String validated(String name, String pem) throws BadValueException {
        try {
            CertificateSpec certificate = UploadParser.parse(pem, pem, clock.instant());
            if (!certificate.name().equals(name)) {
                throw new BadValueException("is a certificate for " + certificate.name() + "; list it under that name");
            }
            return UploadedCertificates.pem(certificate);
        } catch (RequestRefusedException e) {
            throw new BadValueException(new String(e.reply().body(), StandardCharsets.UTF_8).strip());
        }
    }

    @Override
    public CompletableFuture<Replication> write(Map<String, Optional<JsonNode>> changes, String author) {
        Map<String, String> secrets = new HashMap<>();
        changes.forEach(
                (name, pem) -> secrets.put(name, pem.map(JsonNode::asText).orElse("")));
        return uploads.put(secrets);
    }
}
