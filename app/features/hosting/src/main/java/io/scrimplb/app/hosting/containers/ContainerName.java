package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A container's name, and the role that a deploy has given the container by renaming it. The engine therefore remembers
 * the role across restarts, and {@code docker ps} shows it.
 *
 * @param base the name without the suffix of the role
 * @param percent the share of the clients that a canary gets, and otherwise 0
 */
public record ContainerName(String base, Role role, int percent) {
    public enum Role {
        CURRENT,
        /** A new container that will take the name of a current one. */
        NEXT,
        /** A container that was replaced, and is kept for a rollback. */
        PREVIOUS,
        CANARY
    }

    private static final String MARK = "-scrimp-";
    private static final Pattern SUFFIXED =
            Pattern.compile("(.+)" + MARK + "(?:(next|previous)|canary-([0-9]{1,2}|100))");

    public static ContainerName of(String name) {
        Matcher parts = SUFFIXED.matcher(name);
        if (!parts.matches()) {
            return new ContainerName(name, Role.CURRENT, 0);
        }
        return parts.group(2) == null
                ? new ContainerName(parts.group(1), Role.CANARY, Integer.parseInt(parts.group(3)))
                : new ContainerName(parts.group(1), Role.valueOf(parts.group(2).toUpperCase(Locale.ROOT)), 0);
    }

    public static ContainerName of(Container container) {
        return of(container.name());
    }

    /** Returns those of an application's containers that may get requests: the current ones and the canaries, or else all. */
    public static <T> List<T> preferred(List<T> containers, Function<T, String> name) {
        List<T> wanted = containers.stream()
                .filter(container -> !of(name.apply(container)).isSetAside())
                .toList();
        return wanted.isEmpty() ? containers : wanted;
    }

    public boolean isSetAside() {
        return role == Role.NEXT || role == Role.PREVIOUS;
    }

    public String next() {
        return base + MARK + "next";
    }

    public String previous() {
        return base + MARK + "previous";
    }

    public String canary(int share) {
        return base + MARK + "canary-" + share;
    }
}
