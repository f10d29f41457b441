package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.SecretException;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Value types and checks for cluster secrets and join tokens. Error messages never include any part of a secret or
 * token.
 */
public final class SecretChecks {
    /**
     * Accepts any text as a secret. Its strength is checked later, because that check depends on {@code
     * allow-weak-secret}.
     */
    public static final ScalarType<String> SECRET = new ScalarType<>("secret", ScalarTypes.TEXT::parse);

    public static final ScalarType<JoinToken> JOIN_TOKEN = new ScalarType<>("join token", text -> {
        if (text.isBlank()) {
            // This call throws the standard error for an empty value.
            ScalarTypes.TEXT.parse(text);
        }
        try {
            return JoinToken.parse(text);
        } catch (SecretException bad) {
            throw new BadValueException(bad.reason());
        }
    });

    static final ScalarType<Invitation> INVITATION = new ScalarType<>("invitation", text -> {
        try {
            return Invitation.parse(ScalarTypes.TEXT.parse(text));
        } catch (SecretException bad) {
            throw new BadValueException(bad.reason());
        }
    });

    private final ProblemList problems;

    public SecretChecks(ProblemList problems) {
        this.problems = problems;
    }

    /**
     * Checks the secrets and the join token of a configuration.
     *
     * @param role the role being started, or empty if the command starts none
     */
    void check(Values root, Optional<Role> role) {
        checkStrength(root, root, ScrimpSchema.CLUSTER_SECRET);
        checkStrength(root, root, ScrimpSchema.PREVIOUS_CLUSTER_SECRET);
        boolean secret = root.has(ScrimpSchema.CLUSTER_SECRET);
        if (root.has(ScrimpSchema.PREVIOUS_CLUSTER_SECRET) && !secret) {
            problems.add(
                    root,
                    ScrimpSchema.PREVIOUS_CLUSTER_SECRET,
                    "is set without cluster-secret; rename this key to cluster-secret. A previous"
                            + " secret is needed only while you change secrets");
        }
        if (!isClosed(root, role)
                && role.equals(Optional.of(Role.BACKEND))
                && root.is(ScrimpSchema.TUNNEL, mode -> mode != TunnelMode.OFF)) {
            problems.add(
                    root,
                    ScrimpSchema.TUNNEL,
                    "needs cluster-secret or join-token, because otherwise anyone could pose as"
                            + " a load balancer and reach this machine through the tunnel; 'scrimp config secret'"
                            + " prints a secret for all members");
        }
        if (!root.has(ScrimpSchema.JOIN_TOKEN) || role.isEmpty()) {
            return;
        }
        if (role.get() == Role.LOAD_BALANCER) {
            problems.add(
                    root,
                    ScrimpSchema.JOIN_TOKEN,
                    "is for backends; a load balancer needs the cluster secret, so "
                            + (secret ? "remove the token" : "set cluster-secret instead"));
        } else if (secret) {
            problems.add(
                    root,
                    ScrimpSchema.CLUSTER_SECRET,
                    "is set together with join-token; remove cluster-secret, because the limits of a token apply only to a"
                            + " backend without the secret");
        }
    }

    /**
     * Returns whether members must authenticate to join the cluster. Without a secret, token or invitation, a load balancer
     * is open only on request, and a backend if it has a seed provider.
     */
    static boolean isClosed(Values root, Optional<Role> role) {
        boolean hasCredential = Stream.of(ScrimpSchema.CLUSTER_SECRET, ScrimpSchema.JOIN_TOKEN, ScrimpSchema.INVITATION)
                .anyMatch(root::has);
        boolean open = role.or(() -> ScrimpSchema.role(root)).equals(Optional.of(Role.BACKEND))
                ? root.has(ScrimpSchema.PROVIDER)
                : root.is(ScrimpSchema.OPEN_CLUSTER, on -> on);
        return hasCredential || !open;
    }

    /**
     * Reads a secret from the setting {@code key} in {@code object}, which may be the root. The secret must already have
     * been validated.
     */
    public static Optional<ClusterSecret> secret(Values root, Values object, Key<String> key) {
        return object.find(key).map(text -> {
            try {
                return ClusterSecret.parse(text, root.need(ScrimpSchema.ALLOW_WEAK_SECRET));
            } catch (SecretException checkedBefore) {
                throw new IllegalStateException(key.name() + " was not checked");
            }
        });
    }

    /** Reports a secret that is malformed, or weak without {@code allow-weak-secret}. */
    public void checkStrength(Values root, Values object, Key<String> key) {
        object.find(key).ifPresent(text -> {
            try {
                ClusterSecret.parse(
                        text, root.find(ScrimpSchema.ALLOW_WEAK_SECRET).orElse(false));
            } catch (SecretException bad) {
                problems.add(object, key, bad.reason());
            }
        });
    }
}
