package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.app.platform.certificates.CertificateFileContent;
import io.scrimplb.app.platform.certificates.CertificateFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Checks the certificate and key files of a configuration. */
public final class CertificateFiles {
    private CertificateFiles() {}

    /**
     * The result of the check.
     *
     * @param problems the errors, each with the location in the configuration that refers to the file
     * @param warnings warnings about valid certificates
     */
    public record Check(List<Problem> problems, List<String> warnings) {
        public Check {
            problems = List.copyOf(problems);
            warnings = List.copyOf(warnings);
        }
    }

    /** Reads all certificate files the way the load balancer would, and reports any problems. */
    public static Check check(LoadedConfig loaded, Instant now) {
        ProblemList problems = new ProblemList();
        List<String> warnings = new ArrayList<>();
        for (CertificateFile file : loaded.config().loadBalancer().tls().certificates()) {
            List<CertificateFileException> obstacles = CertificateFileContent.obstacles(file);
            obstacles.forEach(obstacle -> add(obstacle, file, loaded, problems));
            if (!obstacles.isEmpty()) {
                continue;
            }
            try {
                CertificateFileContent.read(file)
                        .parse()
                        .notes(now)
                        .forEach(warning -> warnings.add(file.name() + ": " + warning));
            } catch (CertificateFileException bad) {
                add(bad, file, loaded, problems);
            }
        }
        return new Check(problems.list(), warnings);
    }

    private static void add(
            CertificateFileException bad, CertificateFile certificate, LoadedConfig loaded, ProblemList problems) {
        String file = bad.file().toString();
        String what = bad.file().equals(certificate.chain()) ? "chain" : "key";
        EffectiveValue named = loaded.values().stream()
                .filter(value ->
                        isCertificate(value.path(), what) && value.text().equals(file))
                .findFirst()
                .orElse(new EffectiveValue(what, file, ValueOrigin.DEFAULT));
        problems.add(named.origin(), named.path(), QuotedText.line(file) + ": " + bad.reason());
    }

    private static boolean isCertificate(String path, String what) {
        return path.endsWith("tls-" + what + "-location")
                || (path.contains("certificates[") && path.endsWith("." + what));
    }
}
