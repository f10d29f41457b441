package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.app.platform.config.settings.AuthSchema;
import io.scrimplb.app.platform.config.settings.ErrorPageSchema;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.wire.WireLimits;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Replaces each file name in the {@code error-pages} and {@code auth.client-ca} settings with that file's content. This
 * is needed because the load balancers that apply these settings do not have the files. Not thread-safe.
 */
public final class InlinedFiles {

    /**
     * Maximum number of characters inlined into one application file. Without a limit, a small file could exhaust
     * memory by referring to the same page thousands of times.
     */
    private static final int MAX_CHARS_OF_DIRECTORY_FILE = WireLimits.MESSAGE_BYTES;

    private static final String WITHOUT_PAGE = "; until then, clients get the default page";

    private enum Kind {
        PAGE("page", "an HTML file of at most 60 kB", "is not HTML (it must begin with <)"),
        AUTHORITIES("authority", "a PEM file with its certificate", "has no certificate in PEM format");

        private final String noun;
        private final String wanted;
        private final String fault;

        Kind(String noun, String wanted, String fault) {
            this.noun = noun;
            this.wanted = wanted;
            this.fault = fault;
        }

        /** Returns whether the text is inline content rather than a file name. */
        boolean isContent(String text) {
            return this == PAGE ? ErrorPageSchema.isPage(text) : text.contains("-----BEGIN ");
        }

        /**
         * Extracts the content to send to other machines. From a PEM file, only the certificates are extracted, never a
         * private key.
         */
        Optional<String> content(String file) {
            try {
                return this == PAGE
                        ? Optional.of(file).filter(this::isContent)
                        : Optional.of(Pem.of(CertificateChains.authorities(file)));
            } catch (PemException bad) {
                return Optional.empty();
            }
        }
    }

    private record Named(Path file, Kind kind) {}

    private final Optional<Path> directory;
    private final ProblemList problems;
    private final Map<Named, String> contents = new LinkedHashMap<>();
    private final ProblemList missingPages = new ProblemList();
    private long chars;

    private InlinedFiles(Optional<Path> directory, ProblemList problems) {
        this.directory = directory;
        this.problems = problems;
    }

    /** Creates an instance for the main configuration, which may refer to any file. */
    public static InlinedFiles anywhere(ProblemList problems) {
        return new InlinedFiles(Optional.empty(), problems);
    }

    /**
     * Creates an instance that can read files only within {@code directory}. This keeps users from exposing a secret
     * file by configuring it as an error page.
     */
    static InlinedFiles within(Path directory, ProblemList problems) {
        return new InlinedFiles(Optional.of(directory), problems);
    }

    /** Returns the files read so far. */
    List<Path> files() {
        return contents.keySet().stream().map(Named::file).toList();
    }

    /**
     * Returns a problem for each error page that was skipped so far because its file is unusable. These problems are
     * not fatal, because clients simply get the default page.
     */
    public List<Problem> missingPages() {
        return missingPages.list();
    }

    /** Rewords one of the {@link #missingPages} for a file that is not saved yet. */
    static Problem asRefusal(Problem missingPage) {
        return missingPage
                .withArguments(text -> text.replace(WITHOUT_PAGE, ", or write the HTML in place of the name"))
                .withSeverity(Problem.Severity.ERROR);
    }

    public ConfigNode apply(ConfigNode document) {
        return apply(document, "", "");
    }

    /**
     * Inlines the files in a subtree.
     *
     * @param parent the key that has {@code node} as its value
     */
    private ConfigNode apply(ConfigNode node, String path, String parent) {
        if (node instanceof Sequence sequence) {
            List<ConfigNode> elements = new ArrayList<>();
            for (ConfigNode element : sequence.elements()) {
                elements.add(apply(element, path + "[" + elements.size() + "]", ""));
            }
            return new Sequence(sequence.origin(), elements);
        }
        if (!(node instanceof Mapping mapping)) {
            return node;
        }
        Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>();
        mapping.entries().forEach((key, entry) -> {
            String inner = Values.join(path, QuotedText.line(key));
            Optional<Kind> kind = kind(parent, key);
            Optional<ConfigNode> value = kind.isPresent() && entry.value() instanceof Scalar written
                    ? inline(kind.get(), written, inner)
                    : Optional.of(apply(entry.value(), inner, key));
            value.ifPresent(kept -> entries.put(key, new ConfigNode.Entry(entry.keyOrigin(), kept)));
        });
        return new Mapping(mapping.origin(), entries);
    }

    private static Optional<Kind> kind(String parent, String key) {
        if (AuthSchema.AUTH.matches(parent) && AuthSchema.CLIENT_CA.matches(key)) {
            return Optional.of(Kind.AUTHORITIES);
        }
        // Only status codes like "404" name error pages. Otherwise, an "auth" setting indented under error-pages by
        // mistake could be dropped as a page with a missing file.
        return ErrorPageSchema.ERROR_PAGES.matches(parent) && ErrorPageSchema.isStatus(key)
                ? Optional.of(Kind.PAGE)
                : Optional.empty();
    }

    /**
     * Returns the content of the file that a setting names. If an error page cannot be loaded, returns empty, so that
     * the setting is dropped and the default page is used.
     */
    private Optional<ConfigNode> inline(Kind kind, Scalar written, String path) {
        if (written.kind() != ConfigNode.Kind.TEXT || kind.isContent(written.text())) {
            return Optional.of(written);
        }
        try {
            Path file = ScalarTypes.FILE.parse(written.text());
            String content =
                    read(new Named(directory.map(base -> base.resolve(file)).orElse(file), kind), written);
            chars += content.length();
            if (directory.isPresent() && chars > MAX_CHARS_OF_DIRECTORY_FILE) {
                throw new BadValueException(
                        "would bring the total above the 1 MiB of pages and certificates that a backend"
                                + " can announce; use smaller or fewer files");
            }
            return Optional.of(Scalar.of(written.origin(), content));
        } catch (BadValueException bad) {
            if (kind == Kind.PAGE) {
                missingPages.add(SettingProblem.VALUE_IGNORED.at(written.origin(), path, bad.reason() + WITHOUT_PAGE));
                return Optional.empty();
            }
            problems.add(written.origin(), path, bad.reason());
            return Optional.of(new Scalar(written.origin(), ConfigNode.Kind.REPORTED, ""));
        }
    }

    private String read(Named named, Scalar written) throws BadValueException {
        String known = contents.get(named);
        if (known != null) {
            return known;
        }
        Kind kind = named.kind();
        ProblemList faults = new ProblemList();
        AtomicBoolean opened = new AtomicBoolean();
        SourceFile.Opener opener = file -> {
            InputStream in = directory.isPresent()
                    ? ContainedFile.open(directory.get(), file, ErrorPageSchema.MAX_BYTES)
                    : Files.newInputStream(file);
            opened.set(true);
            return in;
        };
        Optional<String> content = SourceFile.read(named.file(), opener, written.origin(), "", faults)
                .flatMap(kind::content);
        if (content.isPresent()) {
            contents.put(named, content.get());
            return content.get();
        }
        String name = QuotedText.quote(written.text());
        if (directory.isPresent() && (faults.isEmpty() || !opened.get())) {
            // The author of this document may use only files in the given directory. Give the same message for every
            // failure to open one, so that the author cannot probe which files exist elsewhere.
            throw new BadValueException(name + " is not a usable " + kind.noun + "; put " + kind.wanted + " into "
                    + UntrustedText.printable(directory.get().toString()) + ", and refer to that file");
        }
        throw new BadValueException(
                faults.isEmpty()
                        ? name + " " + kind.fault + "; check that it is the right file"
                        : name + ": " + faults.list().get(0).message());
    }
}
