package io.scrimplb.app.model.application;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The access rules of a site, which is a directory served over HTTP.
 *
 * @param noScriptsIn the directories in which scripts must not run, without trailing slashes. A leading slash, as in
 *     {@code /uploads}, anchors the path at the site's root. Without one, the path matches at any depth. The empty
 *     string means the root itself
 * @param linkTargets the directories outside the site that symbolic links may point into
 * @param internal the directories whose files reach a client only if a script names them in an {@code X-Accel-Redirect}
 *     response header
 */
public record SiteRules(List<String> noScriptsIn, List<Path> linkTargets, List<Internal> internal) {

    public static final SiteRules NONE = new SiteRules(List.of(), List.of(), List.of());

    /**
     * A directory whose files a script can send by setting the {@code X-Accel-Redirect} header.
     *
     * @param path the directory's path as used in the header, with a leading slash and no trailing slash
     * @param location the directory on disk. If empty, {@code path} is resolved against the site's root
     */
    public record Internal(String path, Optional<Path> location) {}

    public SiteRules {
        noScriptsIn = List.copyOf(noScriptsIn);
        linkTargets = List.copyOf(linkTargets);
        internal = List.copyOf(internal);
    }
}
