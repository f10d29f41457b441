package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.model.application.AuthSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The content of a session cookie. It holds what the provider has said, not what a rule has allowed, so changed rules apply at once.
 *
 * <p>A cookie has no room for hundreds of groups. Then it holds those that a rule has asked for, and as many others as fit. If another rule
 * misses its group, the user logs in again, which the provider usually does without a page.
 *
 * @param created seconds since 1970
 * @param partial whether groups are left out
 * @param askedFor hash code of the groups that were looked for first
 */
public record Session(User user, long created, boolean partial, int askedFor) {

    /** With 820 bytes for the rest and the encryption, the cookie has at most 3,100 characters. Browsers keep 4,096. */
    private static final int MAX_GROUP_BYTES = 1500;

    /** One is enough for a rule. More would push out those of other rules. */
    private static final int MAX_ASKED_GROUPS = 3;

    /** @param earlier the browser's last session, whose groups come before the others */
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
                new User(user.subject(), user.email(), user.name(), kept),
                now,
                kept.size() < ordered.size(),
                attempt.groups().hashCode());
    }

    private static int bytes(String group) {
        return group.getBytes(StandardCharsets.UTF_8).length + 1;
    }

    /** Whether a new login could find a group for a rule that the user does not {@linkplain User#fits fit}. */
    public boolean mayLackGroupOf(AuthSpec rule) {
        return partial
                && user.fitsAddress(rule)
                && askedFor != LoginAttempt.hashes(rule.groups()).hashCode();
    }

    /** One line for each value. None of them has a control character. */
    String encode() {
        List<String> lines = new ArrayList<>(List.of(
                Long.toString(created),
                partial ? "1" : "",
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
                new User(lines.get(3), lines.get(4), lines.get(5), lines.subList(6, lines.size())),
                Long.parseLong(lines.get(0)),
                !lines.get(1).isEmpty(),
                Integer.parseInt(lines.get(2)));
    }
}
