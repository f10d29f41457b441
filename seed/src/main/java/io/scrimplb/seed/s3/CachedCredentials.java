package io.scrimplb.seed.s3;

import io.scrimplb.seed.SeedException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Caches AWS credentials that have an expiry time, and renews them shortly before that time. If renewal fails, they are
 * used until they expire. Credentials without an expiry time are not cached, so that an edit to the credentials file
 * takes effect at once.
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
