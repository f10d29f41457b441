package io.scrimplb.seed.s3;

import io.scrimplb.seed.SeedException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Caches temporary credentials and renews them shortly before they expire. If renewal fails, the cached credentials are
 * used until they expire. Permanent credentials are reread on every call, so that edits to a file take effect.
 */
final class CachedCredentials implements CredentialsChain.Source {
    /** Amazon provides new credentials at least five minutes before the old ones expire. */
    static final Duration RENEW_BEFORE_EXPIRY = Duration.ofMinutes(5);

    private final CredentialsChain.Source source;
    private final Clock clock;
    private Optional<AwsCredentials> cached = Optional.empty();

    CachedCredentials(CredentialsChain.Source source, Clock clock) {
        this.source = source;
        this.clock = clock;
    }

    @Override
    public synchronized Optional<AwsCredentials> find() throws SeedException {
        Instant now = clock.instant();
        if (validAt(now.plus(RENEW_BEFORE_EXPIRY))) {
            return cached;
        }
        try {
            Optional<AwsCredentials> found = source.find();
            if (found.isPresent() || !validAt(now)) {
                cached = found;
            }
        } catch (SeedException e) {
            if (!validAt(now)) {
                throw e;
            }
        }
        return cached;
    }

    private boolean validAt(Instant moment) {
        return cached.flatMap(AwsCredentials::expires).filter(moment::isBefore).isPresent();
    }
}
