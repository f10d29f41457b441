package io.scrimplb.membership.trust;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Credentials of members that hold the cluster secret. */
public final class TestCredentials {
    private TestCredentials() {}

    public static Credentials of(ClusterSecret secret) {
        return of(secret, null);
    }

    /** Also accepts the previous secret, as a member does while the secret is being changed. */
    public static Credentials of(ClusterSecret secret, @Nullable ClusterSecret previous) {
        return Credentials.of(
                Stream.of(secret, previous).filter(Objects::nonNull).distinct().toList(), List.of(), "");
    }
}
