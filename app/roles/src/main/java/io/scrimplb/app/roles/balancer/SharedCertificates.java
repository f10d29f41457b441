package io.scrimplb.app.roles.balancer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.certificates.PrivateKeys;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.roles.balancer.PublishedSettings.Setting;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts the certificates in a load balancer's files to {@link PublishedSettings} and back. */
final class SharedCertificates {
    private static final Logger log = LoggerFactory.getLogger(SharedCertificates.class);

    private static final String FILE = "file";
    private static final String PEM = "pem";

    private SharedCertificates() {}

    /**
     * Returns a setting for each file. It is named after the hosts, because the same certificate has other paths on other
     * machines. A file that cannot be read keeps its former setting. Failing that, it has one without a certificate, which
     * still keeps the other load balancers from serving plain HTTP.
     */
    static Map<String, JsonNode> toValues(List<CertificateEntry> files, Collection<Setting> former) {
        Map<String, JsonNode> values = new LinkedHashMap<>();
        for (CertificateEntry file : files) {
            ObjectNode value = Json.object().put(FILE, file.name());
            if (file.certificate().isPresent()) {
                CertificateSpec certificate = file.certificate().get();
                value.put(PEM, Pem.of(certificate.key()) + Pem.of(certificate.chain()));
                String name = nameOf(certificate);
                values.put(values.containsKey(name) ? name + " in " + file.name() : name, value);
            } else {
                former.stream()
                        .filter(setting -> setting.isCertificate()
                                && setting.value().path(FILE).asText().equals(file.name()))
                        .findFirst()
                        .ifPresentOrElse(
                                kept -> values.put(kept.name(), kept.value()),
                                () -> values.put(
                                        ClusterSettings.nameOf(ClusterSettings.CERTIFICATES, file.name()), value));
            }
        }
        return values;
    }

    private static String nameOf(CertificateSpec certificate) {
        String hosts = String.join(
                ",", new TreeSet<>(CertificateNames.hosts(certificate.chain().get(0))));
        return ClusterSettings.nameOf(
                ClusterSettings.CERTIFICATES, hosts + " (" + certificate.key().getAlgorithm() + ")");
    }

    /**
     * Returns the certificate of a setting. It is named after its file, as at its author, so that its expiry causes one alert.
     *
     * @param usedNames receives the name. If it has that already, the name begins with the machine
     */
    static Optional<CertificateSpec> read(String machine, Setting setting, Set<String> usedNames) {
        String file = setting.value().path(FILE).asText();
        Path shown = Path.of(usedNames.add(file) ? file : machine + ":" + file);
        byte[] pem = setting.value().path(PEM).asText().getBytes(StandardCharsets.ISO_8859_1);
        try {
            return pem.length == 0
                    ? Optional.empty()
                    : Optional.of(new CertificateSpec(
                            new CertificateFile(shown, shown).name(),
                            CertificateChains.read(pem),
                            PrivateKeys.read(pem)));
        } catch (PemException e) {
            log.warn("the certificate {} {}", shown, e.getMessage());
            return Optional.empty();
        }
    }
}
