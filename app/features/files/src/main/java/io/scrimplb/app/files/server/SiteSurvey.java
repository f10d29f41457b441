package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * Inspects a site's public directories on behalf of {@code scrimp doctor}, starting at the root. Reports unsupported access
 * rules, unreadable {@code .htaccess} files, and directory symlinks that the server refuses to follow.
 */
final class SiteSurvey {
    static final int MAX_FINDINGS = 50;
    private static final int MAX_NAMES_PER_DIRECTORY = 10_000;

    /**
     * Limits memory use by capping the total length of the directory paths. This is enough for about 10,000
     * directories.
     */
    private static final int MAX_PATH_CHARS = 1_000_000;

    private final Set<Problem> findings = new LinkedHashSet<>();
    private final Set<Object> seenInodes = new HashSet<>();
    private final Queue<String> pending = new ArrayDeque<>(List.of("/"));
    private final DocumentRoot root;
    private final Resolver resolver;
    private int pathChars;
    private boolean incomplete;

    private SiteSurvey(LocalTarget.Directory settings) throws IOException {
        this.root = new DocumentRoot(settings, findings::add);
        this.resolver = new Resolver(settings, root, "GET");
    }

    /**
     * Inspects a site and returns its problems. Blocks for at most roughly {@code limit}. A missing site directory is
     * ignored, because another check reports it.
     */
    static List<Problem> run(LocalTarget.Directory settings, Duration limit) {
        long start = System.nanoTime();
        SiteSurvey survey;
        try {
            survey = new SiteSurvey(settings);
        } catch (IOException unavailable) {
            return List.of();
        }
        while (!survey.pending.isEmpty()
                && survey.findings.size() < MAX_FINDINGS
                && System.nanoTime() - start < limit.toNanos()) {
            try {
                survey.visit(survey.pending.remove());
            } catch (IOException ignored) {
                // Skip an unreadable directory. The file server cannot read it either, so it exposes nothing that we
                // need to warn about.
            }
        }
        if (survey.incomplete || !survey.pending.isEmpty()) {
            survey.findings.add(FilesProblem.HTACCESS_SEARCH_INCOMPLETE.of(arg("directory", settings.label())));
        }
        return List.copyOf(survey.findings);
    }

    private void visit(String path) throws IOException {
        Entry directory = root.find(path).orElse(null);
        if (directory == null
                || !resolver.maySend(directory)
                || !seenInodes.add(directory.attributes().fileKey())) {
            return;
        }
        Path real = directory.real();
        HtaccessParser.read(real, "GET").problem(real).ifPresent(findings::add);
        List<String> names = root.names(directory, MAX_NAMES_PER_DIRECTORY);
        incomplete |= names.size() == MAX_NAMES_PER_DIRECTORY;
        for (String name : names) {
            String child = path + name + "/";
            if (!DocumentRoot.isHidden(child) && Files.isDirectory(root.locate(child))) {
                pathChars += child.length();
                if (pathChars > MAX_PATH_CHARS) {
                    incomplete = true;
                    return;
                }
                pending.add(child);
            }
        }
    }
}
