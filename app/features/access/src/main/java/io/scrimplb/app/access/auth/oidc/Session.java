package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.model.application.AuthSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The user's identity and groups, as stored in a session cookie.
 *
 * <p>A user may have more groups than fit in a cookie, so some may be left out. If a page later requires one of those,
 * the user is logged in again, usually without a prompt.
 *
 * @param created the creation time in seconds since the epoch
 * @param partial whether any groups were left out
 * @param askedFor a hash of the groups required by the page that triggered the login
 */
public record Session(User user, long created, boolean partial, int askedFor) {

    /**
     * Maximum total size of the group names in a session cookie. This keeps the encoded cookie within 3,100 characters,
     * safely below the browser limit of 4,096.
     */
    private static final int MAX_GROUP_BYTES = 1500;

    /**
     * A user may belong to more groups than fit in the session cookie. Groups that grant access to the requested page
     * are stored first, up to this limit.
     */
    private static final int MAX_ASKED_GROUPS = 3;

    // The flags in the second line of an encoded session.
    private static final String PARTIAL = "1";
    private static final String PRIVATE = "p";

    /**
     * Creates a session with as many of the user's groups as fit in a cookie. If not all fit, groups needed by the
     * current access rule come first, then the groups in {@code earlier}, then the rest.
     *
     * @param earlier the browser's previous session, if any
     */
    public static Session of(User user, LoginAttempt attempt, @Nullable Session earlier, long now) {
        Set<String> ordered = new LinkedHashSet<>();
        if (user.groups().stream().mapToInt(Session::bytes).sum() > MAX_GROUP_BYTES) {
            user.groups().stream()
                    .filter(group -> attempt.groups().contains(group.hashCode()))
                    .limit(MAX_ASKED_GROUPS)
                    .forEach(ordered::add);
            if (earlier != null) {
                earlier.user.groups().stream().filter(user.groups()::contains).forEach(ordered::add);
            }
        }
        ordered.addAll(user.groups());
        List<String> kept = new ArrayList<>();
        int room = MAX_GROUP_BYTES;
        for (String group : ordered) {
            if (bytes(group) <= room) {
                room -= bytes(group);
                kept.add(group);
            }
        }
        return new Session(
                new User(user.subject(), user.email(), user.name(), kept, user.isPrivate()),
                now,
                kept.size() < ordered.size(),
                attempt.groups().hashCode());
    }

    private static int bytes(String group) {
        return group.getBytes(StandardCharsets.UTF_8).length + 1;
    }

    /**
     * Returns whether a group required by {@code rule} may have been omitted from the cookie for lack of space. If so,
     * logging in again can help, because the new cookie will include the required groups first.
     */
    public boolean mayLackGroupOf(AuthSpec rule) {
        return partial
                && user.fitsAddress(rule)
                && askedFor != LoginAttempt.hashes(rule.groups()).hashCode();
    }

    /** Encodes the session with one value per line. Values never contain control characters. */
    String encode() {
        List<String> lines = new ArrayList<>(List.of(
                Long.toString(created),
                (partial ? PARTIAL : "") + (user.isPrivate() ? PRIVATE : ""),
                Integer.toString(askedFor),
                user.subject(),
                user.email(),
                user.name()));
        lines.addAll(user.groups());
        return String.join("\n", lines);
    }

    static Session decode(String text) {
        List<String> lines = List.of(text.split("\n", -1));
        return new Session(
                new User(
                        lines.get(3),
                        lines.get(4),
                        lines.get(5),
                        lines.subList(6, lines.size()),
                        lines.get(1).contains(PRIVATE)),
                Long.parseLong(lines.get(0)),
                lines.get(1).contains(PARTIAL),
                Integer.parseInt(lines.get(2)));
    }
}
