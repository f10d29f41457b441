package io.scrimplb.app.access.config;

import io.scrimplb.membership.AddressRange;
import java.time.Duration;
import java.util.List;

/**
 * Settings for banning clients after failed logins.
 *
 * @param failures the number of failures in quick succession that triggers a ban; at least 2
 * @param period how long it takes a client's failure count to decay from {@code failures} to zero
 * @param duration the length of the ban
 * @param except clients whose failures are not counted
 */
public record AutoBanConfig(int failures, Duration period, Duration duration, List<AddressRange> except) {
    public AutoBanConfig {
        except = List.copyOf(except);
    }
}
