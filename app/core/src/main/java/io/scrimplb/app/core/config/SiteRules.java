package io.scrimplb.app.core.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The settings that restrict or extend what a served directory offers.
 *
 * @param noScriptsIn the directories in which no script runs. An entry with a leading slash is a path from the served
 *     directory, and any other entry matches at every depth. No entry ends with a slash, so the served directory itself
 *     is the empty string
 * @param linkTargets the directories outside the served directory into which symbolic links may lead
 * @param internal the directories whose files are sent only when a script asks for it
 */
public record SiteRules(List<String> noScriptsIn, List<Path> linkTargets, List<Internal> internal) {

    public static final SiteRules NONE = new SiteRules(List.of(), List.of(), List.of());

    /**
     * A directory for {@code X-Accel-Redirect}.
     *
     * @param path the path by which scripts name the directory, with a leading slash and without a trailing slash
     * @param location where the files are, or empty if they are at {@code path} in the served directory
     */
    public record Internal(String path, Optional<Path> location) {}

    public SiteRules {
        noScriptsIn = List.copyOf(noScriptsIn);
        linkTargets = List.copyOf(linkTargets);
        internal = List.copyOf(internal);
    }
}
